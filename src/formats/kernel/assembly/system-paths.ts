/**
 * Matches "/zookeeper/config". Each server rewrites it at startup with the current time, so it does not indicate when a
 * snapshot was taken.
 */
// @ts-ignore: decorator
@inline
export function isConfig(path: u32, length: u32): bool {
  if (length != 17 || load<u8>(path, 16) != 0x67) return false
  return load<u64>(path) == 0x7065656b6f6f7a2f && load<u64>(path, 8) == 0x69666e6f632f7265
}

/** Matches paths below /zookeeper/. The tree digest excludes them, but includes /zookeeper itself. */
// @ts-ignore: decorator
@inline
export function isSystem(path: u32, length: u32): bool {
  // "/zookeep", "per/"
  return load<u64>(path) == 0x7065656b6f6f7a2f && length >= 11 && load<u32>(path, 7) == 0x2f726570
}
