/*
 * npm run package, and what it makes run by somebody else: another user, without a home, on a machine that has a shell and
 * no Node.
 */

import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { supportWarning } from '../../scripts/package/runtime.ts'
import { systemLibraryDirectory } from '../../scripts/package/system-libraries.ts'
import { releaseFiles } from '../../scripts/release/content.ts'
import { findProgram } from '../../src/sandbox/programs.ts'
import { type CliResult, ROOT, run } from '../helpers/cli/run.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { keytabLogin, startKdc } from '../helpers/programs/kdc.ts'
import { createPathDirectory, shouldTestWith, testWith } from '../helpers/programs/required.ts'
import { scratch, startSecured } from '../helpers/servers/secured-ensemble.ts'

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string }
const ARCHIVE = `zkops-${version}-linux-${process.arch}`
/** Set this variable to another node executable to test the release with it. */
const RUNTIME = process.env.ZKOPS_TEST_RUNTIME ?? process.execPath
const MAINTAINER = { DEBFULLNAME: 'Release Team', DEBEMAIL: 'release@example.org' }
const NOBODY = [findProgram('setpriv')!, '--reuid=65534', '--regid=65534', '--clear-groups']

describe.runIf(shouldTestWith('dpkg-shlibdeps'))('a release', () => {
  let folder: string
  let release: string
  let runtime: string
  let path: string
  let messages: string

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'zkops-release-test-'))
    chmodSync(folder, 0o755)
    release = join(folder, 'release')
    runtime = copyRuntime(join(folder, 'node'))
    messages = await make(release, runtime)
    await ok('tar', '-xzf', join(release, `${ARCHIVE}.tar.gz`), '-C', folder)
    await ok('sh', '-c', 'dpkg-deb -x "$1"/*.deb "$2"', 'sh', release, join(folder, 'root'))
    path = createPathDirectory(join(folder, 'path'), ['sh', 'dirname', 'readlink'])
    copyFileSync(join(ROOT, 'test/fixtures/examples/log.1'), join(folder, 'log.1'))
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  test('has valid checksums', async () => {
    expect((await run('sha256sum', ['--check', '--strict', 'SHA256SUMS'], { cwd: release })).exitCode).toBe(0)
  })

  test('the build names the runtime, and warns if it is past its end of life', async () => {
    const node = (await run(join(folder, ARCHIVE, 'runtime/node'), ['-p', 'process.versions.node'])).stdout.trim()
    expect(node).toBe((await run(RUNTIME, ['-p', 'process.versions.node'])).stdout.trim())
    const warning = supportWarning(node, new Date())
    expect(messages).toContain(`Included Node ${node}.\n${warning === undefined ? '' : `warning: ${warning}`}`)
    expect(readFileSync(join(release, `zkops-${version}.cdx.json`), 'utf8')).toContain(`"node@${node}"`)
    expect(readFileSync(join(folder, 'root/usr/share/doc/zkops/copyright'), 'utf8')).toContain(`v${node}`)
  })

  test('the Debian package names the maintainer of the environment', async () => {
    const { stdout } = await run('sh', ['-c', 'dpkg-deb --field ./*.deb Maintainer'], { cwd: release })
    expect(stdout).toBe(`${MAINTAINER.DEBFULLNAME} <${MAINTAINER.DEBEMAIL}>\n`)
  })

  test('the release script accepts all files', () => {
    const all = readdirSync(release).map((name) => join(release, name))
    expect(releaseFiles(release, version).toSorted()).toEqual(all.sort())
  })

  test('its bill of materials names packages and the runtime', () => {
    const { components } = JSON.parse(readFileSync(join(release, `zkops-${version}.cdx.json`), 'utf8')) as {
      components: readonly { name: string }[]
    }
    const names = components.map(({ name }) => name)
    expect(names).toEqual(expect.arrayContaining(['@oclif/core', 'yaml', 'zookeeper', 'kerberos', 'node']))
    expect(names).not.toContain('vitest')
  })

  test('the Debian package installs man pages and completion in the standard directories', () => {
    const places = [
      ...['man/man1/zkops.1.gz', 'man/man5/zkops.yaml.5.gz', 'man/man7/zkops-restore.7.gz'],
      ...['bash-completion/completions/zkops', 'zsh/vendor-completions/_zkops', 'fish/vendor_completions.d/zkops.fish'],
      ...['doc/zkops/copyright', 'doc/zkops/changelog.gz'],
    ]
    expect(places.filter((file) => !existsSync(join(folder, 'root/usr/share', file)))).toEqual([])
  })

  describe.each([
    ['the archive', `${ARCHIVE}/bin/zkops`],
    ['the Debian package', 'root/usr/bin/zkops'],
  ])('%s', (_, program) => {
    const zkops = (...args: string[]): Promise<CliResult> => {
      const command = [join(folder, program), ...args]
      const whole = process.getuid?.() === 0 ? [...NOBODY, ...command] : command
      return run(whole[0]!, whole.slice(1), { cwd: '/', env: { PATH: path, HOME: '/nonexistent' } })
    }

    test('runs for any user', async () => {
      expect(await zkops('--version')).toMatchObject({
        stdout: expect.stringContaining(`zkops/${version} `),
        stderr: '',
      })
      expect(await zkops('log', 'verify', join(folder, 'log.1'))).toMatchObject({ exitCode: 0, stderr: '' })
      expect((await zkops('help', 'restore')).stdout).toContain('zkops')
    })

    test.each([
      ['zookeeper', 'Promise'],
      ['kerberos', 'initializeClient'],
    ])("has the native package %s, which needs only the distribution's libraries", async (name, member) => {
      const home = join(folder, program.startsWith('root/') ? 'root/usr/lib/zkops' : ARCHIVE)
      const script = `const { default: it } = await import('${name}'); console.log(typeof it.${member})`
      const env = { LD_LIBRARY_PATH: systemLibraryDirectory() }
      const loaded = await run(join(home, 'runtime/node'), ['--input-type=module', '-e', script], { cwd: home, env })
      expect(loaded).toMatchObject({ exitCode: 0, stdout: 'function\n' })
    })
  })

  testWith('kinit')(
    'the archive and the Debian package log in with a keytab',
    async () => {
      const files = scratch()
      await using kdc = await startKdc(join(files.path, 'kdc'))
      const login = (section, principal) =>
        files.write(`${section}.jaas`, keytabLogin(section, principal, kdc.keytab(principal, `${section}.keytab`)))
      await using server = await startSecured(files, {
        version: '3.9.7',
        settings: [
          'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
          'enforce.auth.enabled=true',
          'enforce.auth.schemes=sasl',
        ],
        jvmFlags: [
          `-Djava.security.auth.login.config=${login('Server', 'zookeeper/localhost')}`,
          `-Djava.security.krb5.conf=${kdc.config}`,
        ],
      })
      const args = ['znode', 'ls', '/', '--connect', server.connect, '--jaas', login('Client', 'ops')]
      const env = { PATH: path, HOME: '/nonexistent', KRB5_CONFIG: kdc.config }
      for (const program of [`${ARCHIVE}/bin/zkops`, 'root/usr/bin/zkops']) {
        const listed = await run(join(folder, program), [...args, '--timeout', '30s'], { cwd: '/', env })
        expect(listed).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('zookeeper'), stderr: '' })
      }
    },
    300_000,
  )

  test.runIf(FULL)(
    'builds of the same commit are byte-identical',
    async () => {
      const again = join(folder, 'again')
      mkdirSync(again)
      await make(again, runtime)
      expect(readFileSync(join(again, 'SHA256SUMS'), 'utf8')).toBe(readFileSync(join(release, 'SHA256SUMS'), 'utf8'))
    },
    300_000,
  )
})

/** Lays out Node as its archive does. An installed Node may lack its license, so that file is a stand-in. */
function copyRuntime(prefix: string): string {
  const executable = realpathSync(RUNTIME)
  cpSync(executable, join(prefix, 'bin/node'))
  symlinkSync(join(executable, '../../include'), join(prefix, 'include'))
  writeFileSync(join(prefix, 'LICENSE'), 'A stand-in for the license of Node.\n')
  return prefix
}

const make = (release: string, runtime: string) =>
  ok(process.execPath, 'scripts/package/main.ts', release, '--runtime', runtime)

async function ok(command: string, ...args: readonly string[]): Promise<string> {
  const { exitCode, stderr } = await run(command, args, { cwd: ROOT, env: MAINTAINER })
  expect(exitCode, stderr).toBe(0)
  return stderr
}
