/* What config lint says about files and flags that the other users of a host can read. */
import { execSync } from 'node:child_process'
import { chmodSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { ExecMember } from '../../helpers/mocks/exec-member.ts'

const EXPOSURE = /world-readable|data-readable|secret-flag/

function writeOpen(file: string, text: string): void {
  writeFileSync(file, text, { flag: 'a' })
  chmodSync(file, 0o644)
}

describe.each(['on the host', 'through a mock exec'])('lint %s', (route) => {
  async function exposure(member: ExecMember) {
    const lint = ['config', 'lint', '--json']
    const { stdout } = await (route === 'on the host' ? zkopsInProcess([...lint, member.config]) : member.run(lint))
    expect(stdout).not.toContain('Kst0re')
    return JSON.parse(stdout).findings.filter(({ code }) => EXPOSURE.test(code))
  }

  test('advises to close the directory of a zoo.cfg that the server rewrites', async () => {
    using member = new ExecMember({ isMinimal: route !== 'on the host' })
    writeOpen(member.config, 'ssl.trustStore.password=Kst0re\nreconfigEnabled=true\n')
    expect((await exposure(member))[0].remedy).toContain(`chmod o-rwx ${dirname(member.config)}`)
  })

  test('reports open secrets and data, until the printed remedy and a closed directory hide them', async () => {
    using member = new ExecMember({ isMinimal: route !== 'on the host' })
    const conf = dirname(member.config)
    const jaas = join(conf, 'jaas.conf')
    writeOpen(member.config, 'ssl.trustStore.password=Kst0re\n')
    writeOpen(jaas, 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="Kst0re"; };')
    writeOpen(join(conf, 'java.env'), `SERVER_JVMFLAGS=-Djava.security.auth.login.config=${jaas}\n`)
    writeOpen(join(member.logDir, 'version-2/log.1'), '')

    const findings = await exposure(member)
    expect(findings.map(({ code, key }) => `${code} ${key}`)).toEqual([
      'config.world-readable ssl.trustStore.password',
      'config.world-readable java.security.auth.login.config',
      'config.data-readable dataLogDir',
    ])

    execSync(/chmod .*/.exec(findings[2].remedy)![0])
    expect(await exposure(member)).toHaveLength(2)
    if (route !== 'on the host') return
    chmodSync(conf, 0o750)
    expect(await exposure(member)).toEqual([])
  })

  test('judges the target of a link', async () => {
    using member = new ExecMember()
    const [store, link] = [join(member.tmp, 'key.pem'), join(member.root, 'key.pem')]
    writeOpen(store, '')
    symlinkSync(store, link)
    writeOpen(member.config, `ssl.keyStore.location=${link}\n`)
    expect(await exposure(member)).toHaveLength(1)
    chmodSync(member.tmp, 0o700)
    expect(await exposure(member)).toEqual([])
  })

  test.each([
    ['SERVER_JVMFLAGS', ['config.secret-flag']],
    ['JAVA_TOOL_OPTIONS', []],
  ])('a password in %s gives %j', async (variable, codes) => {
    using member = new ExecMember()
    const javaEnv = `export ${variable}=-Dzookeeper.ssl.keyStore.password=Kst0re\n`
    writeFileSync(join(dirname(member.config), 'java.env'), javaEnv, { mode: 0o600 })
    expect((await exposure(member)).map(({ code }) => code)).toEqual(codes)
  })
})
