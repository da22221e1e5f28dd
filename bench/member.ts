import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startSshd } from '../test/helpers/programs/sshd.ts'
import { generateLog } from './generate-log.ts'
import { runInTurn } from './measure.ts'
import { peakAtMost, type Row, slower } from './rows.ts'

const LOG_BYTES = 100_000_000
/** A server extends its log in steps of 64 MiB. */
const PADDED_BYTES = 128 << 20

/** `log dump` of a member through ssh on loopback, against scp and a local dump. */
export async function* member(root: string): AsyncGenerator<Row> {
  const directory = mkdtempSync(join(tmpdir(), 'zkops-bench-'))
  const path = (name: string): string => join(directory, name)
  try {
    await using sshd = await startSshd(path('ssh'), process.env.PATH!, { hasBanners: false })
    mkdirSync(path('data/version-2'), { recursive: true })
    generateLog(path('data/version-2/log.1'), LOG_BYTES)
    truncateSync(path('data/version-2/log.1'), PADDED_BYTES)
    writeFileSync(path('zoo.cfg'), `dataDir=${path('data')}\n`)
    const servers = [{ id: 1, host: 'member', config: path('zoo.cfg'), exec: `${sshd.ssh} {host}` }]
    writeFileSync(path('zkops.yaml'), JSON.stringify({ ensembles: { prod: { servers } } }))
    const dump = [process.execPath, join(root, 'bin/run.js'), 'log', 'dump'] as const
    const copy = `${sshd.ssh.replace('ssh', 'scp')} -rq member:${path('data/version-2')} ${path('copy')}`
    const [remote, copied] = runInTurn(
      [
        [...dump, '--inventory', path('zkops.yaml'), '--member', '1'],
        ['sh', '-c', `${copy} && "$@"`, 'sh', ...dump, path('copy')],
      ],
      5,
      { after: () => rmSync(path('copy'), { recursive: true, force: true }) },
    )
    yield slower("log dump of a member's 100 MB : scp and a local dump", remote!, copied!, 1.2)
    yield peakAtMost('the same, memory', remote!, 200)
  } finally {
    rmSync(directory, { recursive: true })
  }
}
