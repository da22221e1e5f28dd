/* Splits the full tier among machines. */
export interface Shard {
  /** Counts from 1. */
  readonly index: number
  readonly count: number
}

/** Parses `I/N`. Returns undefined unless 1 <= I <= N. */
export function parseShard(text: string): Shard | undefined {
  const match = /^([1-9]\d*)\/([1-9]\d*)$/.exec(text)
  if (match === null) return undefined
  const [index, count] = [Number(match[1]), Number(match[2])]
  return index <= count ? { index, count } : undefined
}

interface TestFile {
  readonly moduleId: string
  readonly project: { readonly name: string }
}

/**
 * Deals the files to the shards in turn, by project and path. Files of one tier and directory take similar times, so
 * each shard gets its share of the long ones. Stored times are not used, because they differ between machines.
 */
export function filesOfShard<T extends TestFile>(files: readonly T[], { index, count }: Shard): T[] {
  const keyOf = ({ project, moduleId }: T): string => `${project.name}\0${moduleId}`
  return files.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)).filter((_, i) => i % count === index - 1)
}
