/** The fields of a log line as `name=value` pairs. Values with spaces or quotes are quoted. */
export const formatLogFields = (fields: Readonly<Record<string, unknown>>): string =>
  Object.entries(fields)
    .map(([name, value]) => {
      const isBare = typeof value === 'string' && /^[^\s"]+$/.test(value);
      return `${name}=${isBare ? value : JSON.stringify(value)}`;
    })
    .join(' ');
