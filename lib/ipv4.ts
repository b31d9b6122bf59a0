import ipaddr from 'ipaddr.js';

/** IPv4 addresses as numbers, with which blocks can be divided and counted through. */
export const toNumber = (address: string): number =>
  Buffer.from(ipaddr.IPv4.parse(address).toByteArray()).readUInt32BE();

export const toText = (address: number): string => ipaddr.IPv4.parse(String(address)).toString();

export const isBlock = (text: string): boolean => ipaddr.IPv4.isValidCIDRFourPartDecimal(text);

/** The block that `text` names or lies in, such as `127.20.0.0/16`. A plain address is a block of one. */
export function blockRange(text: string): { first: number; last: number; prefix: number } {
  const block = text.includes('/') ? text : `${text}/32`;
  return {
    first: toNumber(ipaddr.IPv4.networkAddressFromCIDR(block).toString()),
    last: toNumber(ipaddr.IPv4.broadcastAddressFromCIDR(block).toString()),
    prefix: ipaddr.IPv4.parseCIDR(block)[1],
  };
}
