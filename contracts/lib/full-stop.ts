/** For quoting a message inside a sentence. Some messages are sentences, and others are clauses. */
export const withoutFullStop = (text: string): string => text.replace(/\.$/, '');
