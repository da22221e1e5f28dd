/* Base64 (RFC 4648) encoding with SIMD. */
import { moveTo, position } from './output'

/** Encodes 12 bytes as 16 characters per step. */
export function base64(from: u32, to: u32): void {
  let at = position()
  while (to - from >= 3) {
    const bytes = v128.load(from)
    // Each 32-bit lane gets three bytes in big-endian order.
    const bits = i8x16.swizzle(bytes, i8x16(2, 1, 0, -1, 5, 4, 3, -1, 8, 7, 6, -1, 11, 10, 9, -1))
    const six = i32x4.splat(0x3f)
    const digits = v128.or(
      v128.or(i32x4.shr_u(bits, 18), i32x4.shl(v128.and(i32x4.shr_u(bits, 12), six), 8)),
      v128.or(i32x4.shl(v128.and(i32x4.shr_u(bits, 6), six), 16), i32x4.shl(v128.and(bits, six), 24)),
    )
    v128.store(at, base64Letters(digits))
    const groups = min<u32>((to - from) / 3, 4)
    from += groups * 3
    at += groups * 4
  }
  if (from < to) {
    const two = to - from == 2
    const bits = (<u32>load<u8>(from) << 16) | (two ? <u32>load<u8>(from, 1) << 8 : 0)
    const digits = i32x4.splat((bits >>> 18) | (((bits >>> 12) & 63) << 8) | (((bits >>> 6) & 63) << 16))
    store<u32>(at, i32x4.extract_lane(base64Letters(digits), 0))
    store<u8>(at, 0x3d, 3)
    if (!two) store<u8>(at, 0x3d, 2)
    at += 4
  }
  moveTo(at)
}

/** Maps the values 0 to 63 to characters by adding an offset for each character class. */
// @ts-ignore: decorator
@inline
function base64Letters(digits: v128): v128 {
  // 0 for 0…51, then 1…10 for 0…9, 11 for '+', 12 for '/'; 13 for capitals
  const classes = v128.or(
    i8x16.sub_sat_u(digits, i8x16.splat(51)),
    v128.and(i8x16.lt_s(digits, i8x16.splat(26)), i8x16.splat(13)),
  )
  const offsets = i8x16(71, -4, -4, -4, -4, -4, -4, -4, -4, -4, -4, -19, -16, 65, 0, 0)
  return i8x16.add(digits, i8x16.swizzle(offsets, classes))
}
