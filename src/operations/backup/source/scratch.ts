/* Temporary copies of a member's files. */

import { closeSync, openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLiveLogName } from '../../../datadir/names.ts'
import { openSource } from '../../../io/byte-source.ts'
import { readChunks } from '../../../io/pieces.ts'
import { type TemporaryDirectory, temporaryDirectory, temporaryError } from '../../../io/temporary-directory.ts'
import type { SourceFile } from './source.ts'

export class Scratch {
  #directory: Promise<TemporaryDirectory> | undefined
  #count = 0
  readonly #decompressed = new Map<string, string>()

  /** Creates a file whose name ends with `name`, and returns its path. */
  async write(name: string, fill: (write: (bytes: Uint8Array) => void) => Promise<void>): Promise<string> {
    try {
      this.#directory ??= temporaryDirectory('zkops-backup-')
      const { directory } = await this.#directory
      this.#count++
      const file = join(directory, `${this.#count}-${name}`)
      const descriptor = openSync(file, 'wx', 0o600)
      await fill((bytes) => writeFileSync(descriptor, bytes)).finally(() => closeSync(descriptor))
      return file
    } catch (error) {
      throw temporaryError(error)
    }
  }

  /** The path itself, or an uncompressed copy if it is a compressed log. */
  async readable(path: string, { kind, name }: SourceFile, signal: AbortSignal): Promise<string> {
    if (kind === 'snapshot' || isLiveLogName(name)) return path
    if (this.#decompressed.has(name)) return this.#decompressed.get(name)!
    const source = await openSource(path, signal)
    const copy = await this.write(name, async (write) => {
      for await (const piece of readChunks(source.read)) write(piece)
    }).finally(source.close)
    this.#decompressed.set(name, copy)
    return copy
  }

  async remove(): Promise<void> {
    const directory = await this.#directory?.catch(() => undefined)
    await directory?.remove()
  }
}
