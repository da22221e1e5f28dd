/* Reads files that may be missing or unreadable, such as those in /proc. Any error yields an empty string. */
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { attempt } from './errors.ts'

export const textOrEmpty = (file: string): Promise<string> => readFile(file, 'utf8').catch(() => '')

export const textOrEmptySync = (file: string): string => attempt(() => readFileSync(file, 'utf8')) ?? ''
