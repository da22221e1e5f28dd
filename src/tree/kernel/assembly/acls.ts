/*
 * Stores ACLs like ReferenceCountedACLCache: ids are assigned from 1 in order of first use, each list has a reference
 * count, and an unused list is dropped without reusing its id.
 *
 * An entry (40 bytes) is kept while znodes point to it. A znode may refer to an id without a list, because a fuzzy
 * snapshot writes the lists first. If a later transaction assigns that id to another list, the znode gets that list.
 * Lists are stored and compared as bytes: the count, then perms, scheme and id of each element.
 */
import { deallocate, allocate } from './heap'
import { hash, bytesEqual } from './hash'

const ENTRY: u32 = 40
// Offsets in an entry.
const ID: u32 = 0
const LIST: u32 = 8
const LENGTH: u32 = 12
/** The server's reference count. It may exceed USERS, or be lower if the id had no list earlier. */
const REFS: u32 = 16
/** The number of znodes that point at this entry. */
const USERS: u32 = 20
const HASH: u32 = 24
const NEXT_BY_ID: u32 = 28
const NEXT_BY_LIST: u32 = 32
/** Whether a lookup by list content finds this entry. */
const IS_INDEXED: u32 = 36

let byId: u32 = 0
let byList: u32 = 0
let buckets: u32 = 0
let entries: u32 = 0
let lastId: i64 = 0
let last: u32 = 0

export function openAcls(): void {
  buckets = 1024
  byId = allocate(buckets << 2)
  byList = allocate(buckets << 2)
  memory.fill(byId, 0, buckets << 2)
  memory.fill(byList, 0, buckets << 2)
  entries = 0
  lastId = 0
  last = 0
}

export function aclBuckets(): u32 {
  return byId
}

export function aclBucketCount(): u32 {
  return buckets
}

// @ts-ignore: decorator
@inline
function idBucket(id: i64): u32 {
  const mixed = <u64>id * 0x9e3779b97f4a7c15
  return byId + (<u32>(mixed >>> 40) & (buckets - 1)) * 4
}

// @ts-ignore: decorator
@inline
function listBucket(h: u32): u32 {
  return byList + (h & (buckets - 1)) * 4
}

function growBuckets(): void {
  const oldById = byId
  const oldByList = byList
  const old = buckets
  buckets <<= 2
  byId = allocate(buckets << 2)
  byList = allocate(buckets << 2)
  memory.fill(byId, 0, buckets << 2)
  memory.fill(byList, 0, buckets << 2)
  for (let i: u32 = 0; i < old; i++) {
    let entry = load<u32>(oldById + (i << 2))
    while (entry != 0) {
      const next = load<u32>(entry + NEXT_BY_ID)
      const bucket = idBucket(load<i64>(entry + ID))
      store<u32>(entry + NEXT_BY_ID, load<u32>(bucket))
      store<u32>(bucket, entry)
      if (load<u32>(entry + IS_INDEXED)) link(entry)
      entry = next
    }
  }
  deallocate(oldById, old << 2)
  deallocate(oldByList, old << 2)
}

function link(entry: u32): void {
  const bucket = listBucket(load<u32>(entry + HASH))
  store<u32>(entry + NEXT_BY_LIST, load<u32>(bucket))
  store<u32>(bucket, entry)
  store<u32>(entry + IS_INDEXED, 1)
}

function findList(at: u32, length: u32, h: u32): u32 {
  let entry = load<u32>(listBucket(h))
  while (entry != 0) {
    if (load<u32>(entry + HASH) == h && load<u32>(entry + LENGTH) == length && bytesEqual(load<u32>(entry + LIST), at, length)) {
      return entry
    }
    entry = load<u32>(entry + NEXT_BY_LIST)
  }
  return 0
}

/** Removes `entry` from the lookup by list content (aclKeyMap.remove). */
function unlinkList(entry: u32): void {
  let at = listBucket(load<u32>(entry + HASH))
  for (let one = load<u32>(at); one != 0; one = load<u32>(at)) {
    if (one == entry) {
      store<u32>(at, load<u32>(entry + NEXT_BY_LIST))
      store<u32>(entry + IS_INDEXED, 0)
      return
    }
    at = one + NEXT_BY_LIST
  }
}

/** Returns the entry of an id, creating one without a list if needed. */
export function aclOfId(id: i64): u32 {
  if (id == -1) return 0
  if (last != 0 && load<i64>(last + ID) == id) return last
  let entry = load<u32>(idBucket(id))
  while (entry != 0 && load<i64>(entry + ID) != id) entry = load<u32>(entry + NEXT_BY_ID)
  if (entry == 0) {
    if (entries == buckets << 1) growBuckets()
    entries++
    entry = allocate(ENTRY)
    memory.fill(entry, 0, ENTRY)
    store<i64>(entry + ID, id)
    const bucket = idBucket(id)
    store<u32>(entry + NEXT_BY_ID, load<u32>(bucket))
    store<u32>(bucket, entry)
  }
  last = entry
  return entry
}

/** Whether a server's lookup of this ACL would fail with "Failed to fetch acls for". */
// @ts-ignore: decorator
@inline
export function aclMissing(entry: u32): bool {
  return entry != 0 && load<u32>(entry + LIST) == 0
}

/** Adds an ACL from a snapshot (ReferenceCountedACLCache.deserialize). If two are equal, lookups find the later. */
export function addAcl(id: i64, at: u32, length: u32): void {
  const entry = aclOfId(id)
  if (entry == 0) return
  if (id > lastId) lastId = id
  clear(entry)
  fill(entry, at, length, <u32>hash(at, length))
}

function fill(entry: u32, at: u32, length: u32, h: u32): void {
  const list = allocate(length)
  memory.copy(list, at, length)
  store<u32>(entry + LIST, list)
  store<u32>(entry + LENGTH, length)
  store<u32>(entry + HASH, h)
  const other = findList(at, length, h)
  if (other != 0) unlinkList(other)
  link(entry)
}

/** Drops the list. The entry stays for the znodes that refer to its id. */
function evictAcl(entry: u32): void {
  clear(entry)
  freeIfUnused(entry)
}

function clear(entry: u32): void {
  const list = load<u32>(entry + LIST)
  if (list == 0) return
  const length = load<u32>(entry + LENGTH)
  const indexedEntry = findList(list, length, load<u32>(entry + HASH))
  if (indexedEntry != 0) unlinkList(indexedEntry)
  deallocate(list, length)
  store<u32>(entry + LIST, 0)
  store<u32>(entry + LENGTH, 0)
  store<u32>(entry + REFS, 0)
}

/** Frees an entry that has no list and is no longer referenced. */
function freeIfUnused(entry: u32): void {
  if (load<u32>(entry + LIST) != 0 || load<u32>(entry + USERS) != 0) return
  let at = idBucket(load<i64>(entry + ID))
  for (let one = load<u32>(at); one != entry; one = load<u32>(at)) at = one + NEXT_BY_ID
  store<u32>(at, load<u32>(entry + NEXT_BY_ID))
  if (last == entry) last = 0
  entries--
  deallocate(entry, ENTRY)
}

/** ReferenceCountedACLCache.convertAcls: returns the list's entry and counts a reference. `at` 0 is a null list. */
export function convertAcl(at: u32, length: u32): u32 {
  if (at == 0) return 0
  let entry = last
  if (entry == 0 || load<u32>(entry + IS_INDEXED) == 0 || load<u32>(entry + LENGTH) != length || !bytesEqual(load<u32>(entry + LIST), at, length)) {
    const h = <u32>hash(at, length)
    entry = findList(at, length, h)
    if (entry == 0) {
      entry = aclOfId(++lastId)
      fill(entry, at, length, h)
    }
  }
  store<i32>(entry + REFS, load<i32>(entry + REFS) + 1)
  last = entry
  return entry
}

/** Mirrors addUsage for a loaded znode. An id without a list is not counted. */
export function useAcl(entry: u32): void {
  if (entry != 0 && load<u32>(entry + LIST) != 0) store<i32>(entry + REFS, load<i32>(entry + REFS) + 1)
}

/** Reserves the entry's id, so that no new list gets it. */
export function reserveAclId(entry: u32): void {
  if (entry != 0 && load<i64>(entry + ID) > lastId) lastId = load<i64>(entry + ID)
}

/** Mirrors removeUsage. */
export function releaseAcl(entry: u32): void {
  if (entry == 0 || load<u32>(entry + LIST) == 0) return
  const refs = load<i32>(entry + REFS) - 1
  store<i32>(entry + REFS, refs)
  if (refs <= 0) evictAcl(entry)
}

/** Counts a znode that points at the entry. `detachAcl` reverses this. */
export function attachAcl(entry: u32): void {
  if (entry != 0) store<u32>(entry + USERS, load<u32>(entry + USERS) + 1)
}

export function detachAcl(entry: u32): void {
  if (entry == 0) return
  store<u32>(entry + USERS, load<u32>(entry + USERS) - 1)
  freeIfUnused(entry)
}

/** Mirrors purgeUnused, which runs after a snapshot is loaded. */
export function purgeAcls(): void {
  for (let i: u32 = 0; i < buckets; i++) {
    let entry = load<u32>(byId + (i << 2))
    while (entry != 0) {
      const next = load<u32>(entry + NEXT_BY_ID)
      if (load<u32>(entry + LIST) != 0 && load<i32>(entry + REFS) <= 0) evictAcl(entry)
      entry = next
    }
  }
}
