/** The permission bits of an ACL (ZooDefs.Perms). */
export const PERM = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const

const LETTERS = [
  [PERM.create, 'c'],
  [PERM.delete, 'd'],
  [PERM.read, 'r'],
  [PERM.write, 'w'],
  [PERM.admin, 'a'],
] as const

const TEXTS = Array.from({ length: PERM.all + 1 }, (_, perms) =>
  LETTERS.map(([bit, letter]) => (perms & bit ? letter : '')).join(''),
)

/** Formats permissions as letters in the order c d r w a. Returns the number unchanged if any other bit is set. */
export function permsText(perms: number): string | number {
  return TEXTS[perms] ?? perms
}
