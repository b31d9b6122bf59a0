/**
 * Why a new tenant cannot get this name, although `tenantIdSchema` accepts it. Earlier releases stored such names, so
 * the schema has to keep accepting them.
 *
 * The name becomes a Cloud Map service, whose pattern ends each label with a letter, a digit or an underscore (Cloud Map
 * API reference, CreateService, Name).
 */
export const newNameProblem = (name: string): string | undefined =>
  name.endsWith('-') ? 'must end with a letter or a digit, because it becomes part of a DNS name' : undefined;
