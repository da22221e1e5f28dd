/* config generate for members that already run. What their hosts report is a MOCK; from-members.hosts.test.ts reads real ones. */
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { loadMember } from '../../../src/config/files/load.ts'
import { parseJvmEnv } from '../../../src/config/jvm-env.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { regenerator } from '../../helpers/commands/config-generate.ts'

const GIB = 2 ** 30
const ZOO_CFG = 'dataDir=/data\nclientPort=2181\n'

const adopted = (zooCfg = ZOO_CFG, launcher = {}) =>
  new Map([[1n, { ...loadMember('/conf/zoo.cfg', Buffer.from(zooCfg)).member, javaEnv: '', ...launcher }]])

const member = (id, hardware = {}) => ({
  ...{ id, host: `zk${id}`, ramBytes: 16 * GIB, cores: 8, java: '11.0.2', zookeeper: '3.8.6' },
  ...{ logDevice: 'nvme', logDeviceBytes: 100 * GIB, hasLogDisk: true, ...hardware },
})

describe('--detect', () => {
  test('takes each resource from the member that has the least', async () => {
    const { generate, read } = regenerator({ detect: true })
    const detected = [member(1, { cores: 2 }), member(2, { ramBytes: 3 * GIB }), member(3, { logDevice: 'hdd' })]
    const { plan } = await generate('123', { detected })
    expect(plan.base.facts).toMatchObject({ ramBytes: 3 * GIB, cores: 2, logDevice: 'hdd' })
    expect(read('1/java.env')).toContain('-Xmx1536m')
  })

  test("refuses a flag that one member's Java has removed", async () => {
    const { generate } = regenerator({ detect: true, jvmFlags: ['-XX:+UseBiasedLocking'] })
    expect((await generate('12', { detected: [member(1), member(2)] })).refused).toBeNull()
    const { refused } = await generate('12', { detected: [member(1), member(2, { java: '25.0.1' })] })
    expect(refused?.why).toContain('Java 25 is installed')
  })

  test('judges no log directory that the files do not use', async () => {
    const { generate } = regenerator({ detect: true, profile: 'medium', adopted: adopted() })
    const { findings } = await generate('1', { detected: [member(1, { logDevice: 'shared', hasLogDisk: false })] })
    expect(JSON.stringify(findings)).not.toContain('zookeeper-log')
  })

  test.each([
    ['no exec', '', 2, /server 1: zkops has no access to zk1.invalid/],
    ['an exec that fails', "exec: 'false {host}', ", 5, /cannot detect the hardware of server 1/],
  ])('does not size members with %s from this machine', async (_, exec, exitCode, message) => {
    const { root, output } = regenerator()
    const inventory = join(root, 'zkops.yaml')
    writeFileSync(inventory, `ensembles: {prod: {${exec}servers: [{id: 1, host: zk1.invalid}]}}`)
    const args = `config generate --profile small --detect --inventory ${inventory} --output ${output} --execute`
    expect(await zkopsInProcess(args.split(' '))).toMatchObject({ exitCode, stderr: expect.stringMatching(message) })
  })
})

describe('a running member', () => {
  test.each([
    ['', []],
    ['dynamicConfigFile=/conf/zoo.cfg.dynamic.100000000', []],
    ['dynamicConfigFile=/conf/zoo.cfg.dynamic', ['zoo.cfg.dynamic']],
  ])('with "%s" gets only the files that belong in Git', async (line, further) => {
    const { generate, output } = regenerator()
    await generate('1', { adopted: adopted(ZOO_CFG + line) })
    expect(readdirSync(join(output, '1')).sort()).toEqual(['java.env', 'myid', 'zoo.cfg', ...further])
  })

  const OWN = `JAVA_HOME=/opt/java17
# The heap was -Xmx1g.
export JVMFLAGS="-Xmx192m -Djava.security.auth.login.config=/conf/jaas.conf -XX:+UseSerialGC"
CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true
  -Xmx64m"

# Start small.
SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Xms64m"
`

  test("keeps its Java, login, collector and client's flags, and gets the profile's heap", async () => {
    const { generate, read } = regenerator({ heap: '128m' })
    const { findings } = await generate('1', {
      adopted: adopted(ZOO_CFG, { javaEnv: OWN, jvmFlags: ['-XX:+UseSerialGC'] }),
    })
    const text = read('1/java.env')
    const jvm = parseJvmEnv('java.env', text)
    expect(jvm).toMatchObject({ java: '/opt/java17/bin/java', heapBytes: 128 * 2 ** 20 })
    expect(jvm.properties.has('java.security.auth.login.config')).toBe(true)
    expect(text.match(/-XX:\+Use\w+GC|-Xmx\w+/g)).toEqual(['-Xmx1g', '-Xmx64m', '-Xmx128m', '-XX:+UseSerialGC'])
    expect(text).not.toMatch(/Start small|about 0 znodes/)
    expect(findings.filter(({ severity }) => severity === 'error')).toEqual([])
  })

  test('gets the same java.env again after it was deployed, and no old flag after a change', async () => {
    const { generate, read } = regenerator()
    const again = async (javaEnv, heap) => {
      await generate('1', { heap, adopted: adopted(ZOO_CFG, { javaEnv }) })
      return read('1/java.env')
    }
    const first = await again(OWN, '1g')
    expect(await again(first, '1g')).toBe(first)
    expect(await again(first, '2g')).toBe(await again(OWN, '2g'))
    await generate('1')
    expect(await again(read('1/java.env'), '1g')).toBe(await again('', '1g'))
  })
})
