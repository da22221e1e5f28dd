/*
 * Lets a member's own Java validate the new flags. The trial runs beside the live server, so it gets only the flags
 * that have no side effects.
 */

import type { FlagLauncher } from './launcher.ts'

/** An -X or -XX flag whose value, if any, is a number or a size, and therefore names no file or port. */
const TUNING_FLAG = /^-(?:XX:[+-]?\w+(?:=[\d.]+[a-z]?)?|Xm[xn]\w+|Xss\w+|X[a-z]+)$/i
const SECURITY_MANAGER = /^-Djava\.security\.manager(=allow)?$/
/** Tuning flags that make the JVM allocate memory, wait, or write a log. */
const FLAG_WITH_SIDE_EFFECT = /PreTouch|LargePages|InitialHeap|InitialRAM|^-Xms|Pause(?:At|$)|LogVM/

/** The flags that Java can check without opening a port, writing a file or filling its heap. Pure. */
export function harmlessFlags(flags: readonly string[]): readonly string[] {
  const isTuning = (flag: string): boolean => TUNING_FLAG.test(flag) && !FLAG_WITH_SIDE_EFFECT.test(flag)
  return flags.filter((flag) => isTuning(flag) || SECURITY_MANAGER.test(flag))
}

/**
 * Java's error message if it rejects the new flags. If it prints the same for the present flags, the cause is the trial
 * and not the change, so nothing is reported.
 */
export async function javaComplaint(launcher: FlagLauncher, flags: readonly string[]): Promise<string | undefined> {
  const complaint = await launcher.tryJava(harmlessFlags(flags))
  if (complaint === undefined) return undefined
  return complaint === (await launcher.tryJava(harmlessFlags(launcher.command.flags))) ? undefined : complaint
}
