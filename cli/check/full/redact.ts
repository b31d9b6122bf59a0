/** What may identify an account or a person, or grant access. AWS's error messages quote much of it. */
const patterns: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [^-]+-----[\s\S]*?(?:-----END [^-]+-----|$)/g, '[pem]'],
  [/(arn:[\w-]+:(?:sts|iam)::\d*:(?:assumed-role|federated-user|user))\/[\w+=,.@/-]+/g, '$1/[name]'],
  [/\bhttps?:\/\/[^\s"'|)]+/g, '[url]'],
  [/\b[a-z0-9-]+(?=\.execute-api\.)|(?<=:execute-api:[\w-]*:\d*:)[a-z0-9]+/g, '[api]'],
  [/[\w.+-]{1,64}@[\w-]+(?:\.[\w-]+)+/g, '[email]'],
  [/\b(?:AKIA|ASIA|AROA|AIDA)[A-Z0-9]{12,}\b/g, '[key]'],
  // Tokens, signatures and encoded authorization messages. Task IDs have 32 characters, and paths have no capitals.
  [/(?<![\w+/=-])(?=[\w+/=-]*[A-Z])[\w+/=-]{100,}|\beyJ[\w.-]{20,}/g, '[token]'],
  [/(?<![\da-f])\d{12}(?![\da-f])/g, '[account]'],
  [/\b\d{1,3}(?:\.\d{1,3}){3}\b/g, '[ip]'],
];

/** @param known values of this deployment and caller that no pattern would find, by the word that replaces them */
export function redact(text: string, known: Readonly<Record<string, string | undefined>> = {}): string {
  const named = Object.entries(known).reduce(
    (rest, [word, value]) => (value ? rest.replaceAll(value, `[${word}]`) : rest),
    text,
  );
  return patterns.reduce((rest, [pattern, word]) => rest.replace(pattern, word), named);
}
