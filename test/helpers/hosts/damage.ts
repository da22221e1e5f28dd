/* Damages the files of a running server, so that its next start fails. */
import type { Host } from './host.ts'
import { until } from './until.ts'

/** Overwrites a value in the middle of the log on `host`. `succeed` runs a shell command as the operator. */
export async function damageLog(
  host: Host,
  logDir: string,
  succeed: (script: string) => Promise<string>,
): Promise<void> {
  const value = `victim-${Date.now()}`
  await succeed(`zkops znode create /precious-${Date.now()} ${value} --execute`)
  const search = `grep -Hboa -m1 ${value} ${logDir}/version-2/log.*`
  const found = await until('the value is logged', async () => (await host.run(search)).stdout || false)
  const [file, offset] = found.split(':')
  await host.must(`printf XXXXXXXX | dd of=${file} bs=1 seek=${offset} conv=notrunc`)
}
