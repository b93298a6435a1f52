/** The ID of a client's connection: that of its member and its number there, both in hexadecimal. "8e9e05c52164694d-5f3a9c01b2e4". */

export interface ClientId {
  readonly member: bigint;
  readonly number: number;
}

export function clientIdText({ member, number }: ClientId): string {
  return `${member.toString(16)}-${number.toString(16)}`;
}

export function parseClientId(text: string): ClientId | undefined {
  const [, member, number] = /^([\da-f]{1,16})-([\da-f]{1,12})$/.exec(text) ?? [];
  return number === undefined ? undefined : { member: BigInt(`0x${member}`), number: Number(`0x${number}`) };
}
