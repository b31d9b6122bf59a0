/** The host of a URL as sockets take it: an IPv6 address has no brackets. */
export const hostOf = (url: URL | string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');
