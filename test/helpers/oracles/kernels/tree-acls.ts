import { OPEN_ACL_REF } from '../../../../src/formats/snapshot/acls.ts'

/** Mirrors ReferenceCountedACLCache and its three maps. An ACL is represented by its bytes as a string. */
export interface PlainAcls {
  /** The ACLs by id. */
  readonly lists: Map<bigint, string>
  add(id: bigint, list: string): void
  /** Returns the id of an ACL and counts a reference. */
  convert(list: string | null): bigint
  use(id: bigint): void
  /** Reserves the id, so that no new ACL gets it. */
  keepId(id: bigint): void
  release(id: bigint): void
  purge(): void
}

export function plainAcls(): PlainAcls {
  const lists = new Map<bigint, string>()
  const idsByList = new Map<string, bigint>()
  const referenceCounts = new Map<bigint, number>()
  let highestId = 0n
  const evict = (id: bigint) => {
    idsByList.delete(lists.get(id)!)
    lists.delete(id)
    referenceCounts.delete(id)
  }
  const use = (id: bigint) => {
    if (lists.has(id)) referenceCounts.set(id, (referenceCounts.get(id) ?? 0) + 1)
  }
  const keepId = (id: bigint) => {
    if (id > highestId) highestId = id
  }
  return {
    lists,
    use,
    keepId,
    add(id, list) {
      keepId(id)
      lists.set(id, list)
      idsByList.set(list, id)
      referenceCounts.set(id, 0)
    },
    convert(list) {
      if (list === null) return OPEN_ACL_REF
      let id = idsByList.get(list)
      if (id === undefined) {
        id = ++highestId
        lists.set(id, list)
        idsByList.set(list, id)
      }
      use(id)
      return id
    },
    release(id) {
      if (!lists.has(id)) return
      const count = referenceCounts.get(id)! - 1
      referenceCounts.set(id, count)
      if (count <= 0) evict(id)
    },
    purge() {
      for (const [id, count] of referenceCounts) if (count <= 0) evict(id)
    },
  }
}
