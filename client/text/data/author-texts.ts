import type { Author } from './documents.ts';

/** The parentheses tell the other cases from a user's name. */
export function authorText(author: Author): string {
  if (author.kind === 'user') return author.user || '(no user name)';
  return author.kind === 'lease' ? '(its lease ended)' : '(unknown)';
}
