/*
 * The differences between releases in replaying a transaction (DataTree.createNode, deleteNode, processTxn). Each rule
 * names the first releases that have it. Everything else is the same from 3.4 to 3.9:
 *
 *   create…          ignored if the parent is absent or the node exists. In the latter case, type 1 raises the parent's
 *                    cversion and pzxid to the transaction's (setCversionPzxid). A new node has versions of 0.
 *   delete…          see parentFirst; children are not checked and stay as orphans, and cversion does not change
 *   setData, reconfig, setACL   ignored if the node is absent; otherwise the transaction's values overwrite it
 *   closeSession     deletes the listed paths, then the session's other ephemerals
 *   multi            no effect if an operation has type -1; otherwise each is applied alone, even after a failure
 *   error, check     no effect
 */

/** Bit flags. kernel/assembly/nodes.ts has the same values. */
export const RULE = {
  /** 3.6.0 (ZOOKEEPER-3253): a parent's cversion and pzxid never decrease. Earlier, a create always overwrites them. */
  cversionUp: 1,
  /**
   * 3.5.5 (ZOOKEEPER-3125): a delete first raises the parent's pzxid, even if the node is absent. Earlier, deleting an
   * absent node changes nothing.
   */
  parentFirst: 2,
  /** 3.8.5, 3.9.4 (ZOOKEEPER-4846): a node exists if its path does. Earlier, the parent's child set decides. */
  existsByPath: 4,
  /** 3.6.0 (ZOOKEEPER-3306): the ACL of a create is counted before the node is looked up. */
  aclFirst: 8,
  /** 3.8.5, 3.9.4: a create of an existing node sets that node's ACL. */
  aclRepair: 16,
  /** 3.7.2, 3.8.2, 3.9.0: create2 works inside a multi. Earlier, it and the rest of the multi are skipped. */
  create2InMulti: 32,
  /** 3.6.0: closeSession carries its paths. */
  closeList: 64,
  /** 3.5.1: containers and TTL nodes are supported, including inside a multi. */
  containers: 128,
  /**
   * zkops only: create2, createTTL and createContainer of an existing node also raise the parent's cversion and
   * pzxid. Servers do that only for type 1, so their replay of a fuzzy range can leave both too low, and the digests
   * wrong, until the next create below that parent.
   */
  adjustAll: 256,
  /**
   * In every release: closeList, not the record's length, decides whether a closeSession has a list. With closeList, a
   * lone digest is parsed as a list and not compared. Without it, a list is parsed as a digest.
   */
  closeByFlag: 512,
  /**
   * zkops only: new ACLs get ids above every id that a znode refers to. A fuzzy snapshot can have znodes whose ACLs are
   * newer than its ACL table. Servers reuse those ids, and then drop ACLs that are in use.
   */
  ownListIds: 1024,
} as const

const ALL_RULES = Object.values(RULE).reduce((sum, bit) => sum | bit, 0) & ~RULE.closeByFlag

/**
 * The rules that reproduce the tree of running servers: the newest, plus the zkops-only ones. existsByPath is left
 * out, because it loses a child whose parent was deleted and recreated within the range of a fuzzy snapshot: the child
 * stays in the path map, but is in no child set.
 */
export const FAITHFUL_RULES = ALL_RULES & ~RULE.existsByPath

/** A release 3.minor.patch. */
type Release = readonly [minor: number, patch: number]

/** For each rule, the first release that has it in each release line, oldest first. All later lines have it too. */
const INTRODUCTIONS: readonly { readonly rule: number; readonly since: readonly Release[] }[] = [
  { rule: RULE.cversionUp, since: [[6, 0]] },
  { rule: RULE.parentFirst, since: [[5, 5]] },
  {
    rule: RULE.existsByPath,
    since: [
      [8, 5],
      [9, 4],
    ],
  },
  { rule: RULE.aclFirst, since: [[6, 0]] },
  {
    rule: RULE.aclRepair,
    since: [
      [8, 5],
      [9, 4],
    ],
  },
  {
    rule: RULE.create2InMulti,
    since: [
      [7, 2],
      [8, 2],
      [9, 0],
    ],
  },
  { rule: RULE.closeList, since: [[6, 0]] },
  { rule: RULE.containers, since: [[5, 1]] },
]

/** The rules of a release `x.y.z`. */
export function rulesOf(version: string): number {
  const [, minor = 0, patch = 0] = version.split('.').map(Number)
  let rules: number = RULE.closeByFlag
  for (const { rule, since } of INTRODUCTIONS) {
    if (hasReached([minor, patch], since)) rules |= rule
  }
  return rules
}

function hasReached([minor, patch]: Release, firstReleases: readonly Release[]): boolean {
  for (const [line, firstPatch] of firstReleases) {
    if (line === minor) return patch >= firstPatch
  }
  return firstReleases.every(([line]) => minor > line)
}
