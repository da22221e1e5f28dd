/* The words of zkCli.sh, the shell, cp, metrics and logs, on one real server with the default whitelist and a TLS port. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { rowsOf, SCREEN_ROWS } from '../../helpers/assertions/screen-rows.ts'
import { createCertificates, tlsProperties } from '../../helpers/certificates/client-tls.ts'
import { inPty } from '../../helpers/cli/pty.ts'
import { BIN, run } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { wireProxy } from '../../helpers/mocks/wire-proxy.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'
import { warmUpTlsPort } from '../../helpers/servers/warm-up.ts'

const cwd = mkdtempSync(join(tmpdir(), 'zkops-everyday-'))
const env = { PATH: `${cwd}/bin:${process.env.PATH}`, NODE_EXTRA_CA_CERTS: undefined, ZKOPS_CONNECT: '' }
let server: Awaited<ReturnType<typeof startEnsemble>>
let tls: string

beforeAll(async () => {
  const files = await createCertificates(cwd)
  const [port] = await reservePorts(1)
  const properties = { ...tlsProperties(files, port), '4lw.commands.whitelist': 'srvr', maxSessionTimeout: 6000 }
  server = await startEnsemble({
    members: 0,
    adminServer: true,
    properties,
    jvmFlags: ['-Dzookeeper.extendedTypesEnabled=true'],
  })
  await warmUpTlsPort(files, port)
  tls = `-c localhost:${port} --cacert ${files.ca} --cert ${files.clientCert} --key ${files.clientKey}`
  env.ZKOPS_CONNECT = server.connect
  mkdirSync(join(cwd, 'bin'))
  symlinkSync(BIN, join(cwd, 'bin/zkops'))
  const { classPath } = await locate({ version: '3.9', progress: noProgress })
  const zkCli = `#!/bin/sh\nexec java -cp '${classPath.join(':')}' org.apache.zookeeper.ZooKeeperMain "$@"\n`
  writeFileSync(join(cwd, 'bin/zkCli.sh'), zkCli, { mode: 0o755 })
})
afterAll(async () => {
  await server?.down()
  rmSync(cwd, { recursive: true })
})

const withClient = (work) => withSession({ connect: server.connect, timeoutMs: 30_000 }, work)
const create = (tree) =>
  withClient((client) =>
    client.multi(
      Object.entries(tree).map(([path, value]) => ({
        type: 'create',
        path,
        data: value === null ? null : Buffer.from(value),
      })),
    ),
  )
const valueAt = (path) =>
  withClient(async (client) => ((await client.exists(path)) ? String(await client.get(path)) : undefined))

function treeAt(root) {
  const walk = async (client, path) => {
    const children = await Promise.all(
      (await client.children(path)).names.toSorted().map((name) => walk(client, `${path}/${name}`)),
    )
    return [[path.slice(root.length), await client.get(path)], ...children.flat()]
  }
  return withClient((client) => walk(client, root))
}

async function type(line, expected = 0) {
  const { exitCode, stdout, stderr } = await run('sh', ['-c', line], { cwd, env })
  expect(exitCode, `${line}\n${stdout}${stderr}`).toBe(expected)
  return stdout + stderr
}

/** What a command prints on a terminal of 80 columns, without colours. */
async function screenOf(line) {
  const pty = inPty(['sh', '-c', line], { cwd, env: { ...env, NO_COLOR: '1' } })
  expect((await pty.end).code, pty.output()).toBe(0)
  return pty.output().replace(/\x1b\[[\d?]*[A-Za-z]|\r/g, '')
}

function terminal(line) {
  const pty = inPty(['sh', '-c', line], { cwd, env, columns: 200 })
  let seen = 0
  const shows = (expected) =>
    expect
      .poll(
        () =>
          pty
            .output()
            .slice(seen)
            .replace(/\x1b\[\d*[A-Z]|\r/g, ''),
        { timeout: 40_000, interval: 20 },
      )
      .toMatch(expected)
  const press = (keys, expected) => {
    seen = pty.output().length
    pty.send(keys)
    return shows(expected)
  }
  return { ...pty, shows, press, [Symbol.dispose]: () => pty.signal('SIGKILL') }
}

describe('the verbs of zkCli.sh', () => {
  test('run from a pipe, through TLS', async () => {
    const script = [
      'create /v one',
      'create -c /v/box',
      'create -t 600000 /v/ttl x world:anyone:ra',
      'set -v 0 /v two',
      'delete -v 5 /v/box',
      'cd /v',
      'get -s .',
      'getAcl ttl',
      'getAllChildrenNumber',
      'get --prefix',
      'addauth digest bob:s3cret',
      'whoami',
      'history',
      'cd /missing',
      'delete ttl',
    ]
    writeFileSync(join(cwd, 'script'), script.join('\r\n'))
    const output = await type(`zkops shell -y ${tls} <script`, 5)
    expect(output).toMatch(
      /has version 0, not 5.*^two\n.*dataVersion +1.*world:anyone:ra\n2\n\/v\n {2}two\n\/v\/ttl\n {2}x\n.*digest:bob/ms,
    )
    expect(output).not.toContain('s3cret')
    expect(await valueAt('/v/ttl')).toBe('x')
  })

  test('store the same values and ACLs as zkCli.sh', async () => {
    const script = (root) => [
      `create ${root}`,
      `create ${root}/dir C:\\dir\\ world:anyone:r`,
      `create ${root}/quoted "C:\\a b\\" world:anyone:ra`,
      `create ${root}/dash -`,
    ]
    for (const root of ['/ours', '/theirs']) writeFileSync(join(cwd, root), `${script(root).join('\n')}\n`)
    await type(`zkops shell -y <ours && zkCli.sh -server ${server.connect} <theirs`)
    expect((await treeAt('/ours')).map(([, value]) => String(value))).toEqual(['null', '-', 'C:\\dir\\', 'C:\\a b\\'])
    expect(await treeAt('/ours')).toEqual(await treeAt('/theirs'))
    expect(await type('zkops getAcl /ours/dir')).toMatch(/world:anyone:r$/m)

    const output = await type(`printf '%s\\n' 'set /ours/dash a 0' 'set /ours/dash b 0' | zkops shell -y`, 5)
    expect([output, await valueAt('/ours/dash')]).toEqual([expect.stringContaining('has version 1, not 0'), 'a'])
    expect(await type('head -c 10000000 /dev/zero | zkops shell', 3)).toContain('a line of a shell is 4 MiB')
  })

  test('addauth serves a watch, and hides its password from an editor', async () => {
    writeFileSync(join(cwd, 'bin/dump-env'), '#!/bin/sh\nenv >"$1"\n', { mode: 0o755 })
    const script = [
      'addauth digest eve:s3cret',
      'create /own v auth::cdrwa',
      'watch /own --count 1',
      'create /env',
      'edit /env',
    ]
    writeFileSync(join(cwd, 'script'), script.join('\n'))
    expect(await type('EDITOR=dump-env zkops shell -y <script')).toMatch(/exists +\/own .*"v"/)
    expect(await valueAt('/env')).toContain('EDITOR=dump-env')
    expect(await valueAt('/env')).not.toContain('s3cret')
  })

  test('create sequential and ephemeral znodes, and keep JSON as it is', async () => {
    const output = await type(
      `printf '%s\\n' 'create /q' 'create -s /q/ {"k":"v"}' 'create -es /q/e-' 'getEphemerals /q' | zkops shell -y`,
    )
    expect(output).toMatch(/Created \/q\/0000000000\n.*^\/q\/e-0000000001\n/ms)
    const values = JSON.parse(await type('zkops get /q --prefix -w json'))
    await expectValid('znode-get', values)
    expect(values.descendants).toMatchObject([{ path: '/q/0000000000', data: { value: '{"k":"v"}' } }])
    await type(`${/undo with: (zkops znode rm .*)/.exec(output)[1]} -y`)
    expect(await treeAt('/q')).toEqual([['', null]])
  })

  test.runIf(FULL)(
    'each verb and flag in its own usage text works, or prints a line that does',
    { timeout: 600_000 },
    async () => {
      const usage = (await type(`zkCli.sh -server ${server.connect} help || :`))
        .match(/(?<=^\t)[a-zA-Z]+ .*/gm)
        .filter((line) => !line.startsWith('at '))
      expect(usage.length).toBeGreaterThan(20)
      const values = { '-v': '0', '-t': '60000', '-m': 'PERSISTENT', 'deleteall -b': '10', setquota: '5000' }
      const rest = {
        create: '/z/new v',
        set: '/z/a dg==',
        setAcl: '/z/a world:anyone:cdrwa',
        delete: '/z/a',
        deleteall: '/z/a --confirm /z/a',
        addauth: 'digest bob:pw',
        connect: server.connect,
      }
      await create({ '/z': 'v' })
      // The membership verbs need an ensemble, and test/cli/words.test.ts has their lines.
      for (const line of usage.filter((text) => !/^(re)?config/.test(text)).reverse()) {
        const [verb] = line.split(' ')
        for (const flag of [...(verb === 'setquota' ? [] : ['']), ...(line.match(/(?<=[[| ])-[a-zA-Z]\b/g) ?? [])]) {
          await withClient((client) =>
            Promise.allSettled([
              client.delete('/z/a'),
              client.delete('/z/new'),
              client.create('/z/a', Buffer.from('v')),
            ]),
          )
          const value = flag && (values[`${verb} ${flag}`] ?? values[flag] ?? values[verb] ?? '')
          const execute = /^(create|set|setAcl|delete|deleteall)$/.test(verb) ? '-y' : ''
          const attempt = (text) =>
            run('timeout', ['6', 'sh', '-c', text], { cwd, env: { ...env, ZKOPS_PASSWORD: 'pw' } })
          const typed = `zkops ${verb} ${flag} ${value} ${rest[verb] ?? (line.includes('path') ? '/z' : '')} ${execute}`
          const first = await attempt(typed)
          const advice = /Run: (.*)/.exec(first.stderr)?.[1]
          const { exitCode, stdout, stderr } = advice === undefined ? first : await attempt(advice)
          const isAsExpected =
            exitCode === 0 ||
            (exitCode === 124 && stdout.includes(' exists ')) ||
            stderr.includes('cannot ask for confirmation')
          expect.soft(isAsExpected, `${typed}\n${advice}\n${stdout.slice(-300)}${stderr}`).toBe(true)
        }
      }
    },
  )
})

describe('in a terminal', () => {
  test('the shell completes, confirms, undoes, remembers, and survives a lost connection', async () => {
    await create({ '/t': null, '/t/with blank': 'old', '/t/other': '' })
    await using proxy = await wireProxy(server.connect)
    using shell = terminal(`exec zkops -server ${proxy.connect}`)
    const prompt = `${proxy.connect} /t> `
    await shell.shows(`${proxy.connect} /> `)
    await shell.press('cd /t\rpwd\r', `/t\n${prompt}`)
    await shell.press('set other 1\rcd /\r', `Apply this plan to ${proxy.connect}? [y/N] `)
    await shell.press('\x03', /No changes were made.\n\S+ \/t> $/)
    await shell.press('set w', 'set w')
    await shell.press('\t', '"with blank" ')
    await shell.press('new\r', '[y/N] ')
    await shell.press('y\r', /done: .*\/t> /s)
    expect(await valueAt('/t/with blank')).toBe('new')
    await shell.press('undo\r', '[y/N] ')
    await shell.press('y\r', /done: .*\/t> /s)
    await shell.press('get "with blank"\r', `old\n${prompt}`)
    expect(proxy.connections).toBe(1)

    await shell.press('watch -R\r', 'exists   /t/with blank')
    await create({ '/t/other/deep': '1' })
    await shell.shows('created  /t/other/deep')
    await withClient((client) => client.delete('/t/other/deep'))
    await shell.shows('deleted  /t/other/deep')
    await shell.press('\x03', '/t> ')

    proxy.faults.closed = true
    proxy.cut()
    await shell.press('ls\r', /^(?=.*reconnecting)(?=.*ls\n)/s)
    await shell.press('\x03', /Interrupted.*\/t> /s)
    if (FULL) await new Promise((resolve) => setTimeout(resolve, 12_000))
    proxy.faults.closed = false
    await shell.press('\x1b[A\r', `other\nwith blank\n${prompt}`)
    shell.send('\x04')
    const { code, before, after } = await shell.end
    expect([code, after]).toEqual([0, before])
    const history = readFileSync(join(process.env.XDG_STATE_HOME, 'zkops/shell/history'), 'utf8')
    expect(history).toBe('cd /t\nget "with blank"\nwatch -R\nls\n')
  })

  test('the shell has pipes, redirection, wildcards and a history search', async () => {
    const bytes = Buffer.of(0, 255, 10, 13)
    await create({ '/p': null, '/p/a': 'one', '/p/b': 'two', '/p/bytes': bytes })
    using shell = terminal(`XDG_STATE_HOME=${cwd}/state exec zkops shell -y`)
    await shell.shows('/> ')
    await shell.press('get /p/a | tr a-z A-Z\r', /ONE.*\/> /s)
    await shell.press('get /p/bytes > value\r', /value\n.*\/> /s)
    await shell.press('get /p/? >> value\r', /value\n.*\/> /s)
    const appended = Buffer.from('/p/a:\none\n/p/b:\ntwo\n')
    expect(readFileSync(join(cwd, 'value'))).toEqual(Buffer.concat([bytes, appended]))
    await shell.press('get /missing > value\r', /does not exist.*\/> /s)
    expect(readFileSync(join(cwd, 'value'))).toEqual(Buffer.concat([bytes, appended]))

    await shell.press('set /p/a >new\r', /done: .*\/> /s)
    await shell.press('\x12tr a', "'tr a': get /p/a | tr")
    await shell.press('\r', />NEW.*\/> /s)
    await shell.press('watch /p | head -n 1\r', /exists.*\/> /s)

    expect(await type(`echo 'ls /p | touch ran' | zkops shell`, 2)).toContain('--pipes')
    expect(existsSync(join(cwd, 'ran'))).toBe(false)
    expect(await type(`echo 'ls /p | wc -l' | zkops shell --pipes`)).toBe('3\n')
  })

  test('a change takes five lines, a value is formatted, and a pipe gets its bytes', async () => {
    const stored = gzipSync('{"id":12345678901234567890}')
    await create({ '/five': 'old', '/gz': stored })
    const changed = await screenOf('zkops set /five new -y')
    expect(changed).toMatch(/^Plan: znode set \/five: "old" -> "new"\n.*\ndone: .*\nundo with: .*\n$/)
    expect(await screenOf('zkops get /gz')).toMatch(/^\{\n {2}"id": 12345678901234567890\n\}\n\(gzip: /)
    await screenOf('zkops get /gz | cat >stored')
    expect(readFileSync(join(cwd, 'stored'))).toEqual(stored)
  })

  test('metrics fit the screen, and logs omit the probes', async () => {
    const named = `--ensemble ${server.status.name}`
    const metrics = await screenOf(`zkops metrics ${named}`)
    expect(metrics).toMatch(/^zk_server_state +standalone$.*^\d{3} more metrics/ms)
    expect(rowsOf(metrics)).toBeLessThan(SCREEN_ROWS)

    const logs = await screenOf(`zkops logs ${named}`)
    expect(logs).toMatch(/^Server 1 logs to .*^\d+ lines? of status queries and zkops sessions omitted/ms)
    expect(logs).not.toContain('Processing srvr')
    expect(await type(`zkops logs ${named}`)).toContain('Processing srvr')
  })

  test('a value from a pipe is confirmed on the keyboard', async () => {
    using session = terminal('printf piped | zkops put /piped')
    await session.shows('[y/N] ')
    session.send('y\r')
    expect((await session.end).code).toBe(0)
    expect(await valueAt('/piped')).toBe('piped')
  })
})

test('cp makes exact copies through a directory and to another connection, and each can be undone', async () => {
  await create({
    '/c': 'root',
    '/c/zknode.data': 'named',
    '/c/%zknode.data': null,
    '/c/a': '',
    '/c/a/...': [0, 255, 10],
    '/c/a-é %2F\\': '',
    '/c/null': null,
    '/c/null/-rf': 'x',
  })
  const original = await treeAt('/c')
  const download = JSON.parse(await type('zkops cp /c files -y --json --no-progress'))
  await expectValid('znode-cp', download)
  expect(readFileSync(join(cwd, 'files/zknode.data'), 'utf8')).toBe('root')
  await type(`zkops cp -r files /up/c -y ${tls}`)
  expect(await treeAt('/up/c')).toEqual(original)
  await type(`zkops cp /c ${server.connect}/other -y`)
  expect(await treeAt('/other')).toEqual(original)

  const changed = await type('echo edited >files/a/zknode.data; echo >files/new; zkops cp files /c -y')
  expect(await valueAt('/c/a')).toBe('edited\n')
  await type(`${/undo with: (.*)/.exec(changed)[1]} -y`)
  expect(await type('head -c 1048570 /dev/zero >files/large; zkops cp files /c -y', 5)).toContain(
    'refused.value-too-large',
  )
  expect(await treeAt('/c')).toEqual(original)
  await type(download.undo)
  expect(existsSync(join(cwd, 'files'))).toBe(false)
})

test('only the new znodes of an upload get --acl', async () => {
  await type('zkops create /guarded --acl world:anyone:crw -y && mkdir -p upload/sub && echo a >upload/sub/a')
  expect(await type('zkops cp upload /guarded --acl world:anyone:r -y', 5)).toContain('--auth-user')
  await type('ZKOPS_PASSWORD=any zkops cp upload /guarded --acl world:anyone:r --auth-user any -y')
  const acls = await type('for path in /guarded /guarded/sub /guarded/sub/a; do zkops getAcl $path; done')
  expect(acls.match(/world:anyone:\w+/g)).toEqual(['world:anyone:crw', 'world:anyone:r', 'world:anyone:r'])
  await type('zkops cp /guarded /second --acl world:anyone:r -y', 2)
})

test('cp does not guess between a local directory and a znode, and writes the znode that it is given', async () => {
  await create({ '/set': 'own', '/set/a': 'a' })
  const refusal = await type(`zkops cp -r /set ${cwd}/saved -y`, 5)
  const [, local, znodes] = /write\s+(\S+)\.\s+For\s+a\s+znode,\s+write\s+(\S+\s+\S+)/.exec(refusal)
  await type(`zkops cp /set ${local} -y && zkops cp ${znodes.replace(/\s+/, ' ')} -y && zkops cp /set ${cwd}/again -y`)
  expect([readFileSync(join(cwd, 'saved/a'), 'utf8'), await valueAt(`${cwd}/again/a`)]).toEqual(['a', 'a'])

  await type('printf new >schema.xml && zkops cp schema.xml /set -y && zkops cp schema.xml /set/a/ -y')
  expect(await type('zkops ls /set --log-level warning')).not.toContain('schema.xml')
  expect(await Promise.all(['/set', '/set/a', '/set/a/schema.xml'].map(valueAt))).toEqual(['new', 'a', 'new'])
  expect(await type('mkdir saved/.git && zkops cp -r saved /set --dry-run')).toContain('also uploads saved/.git')
})

test('mkdir -p accepts an existing path, unless something was to be written', async () => {
  await create({ '/kept': 'value' })
  await type('zkops mkdir -p /kept -y && zkops create -p /kept')
  await type('zkops create -p /kept other -y', 5)
  await type('zkops create -p --null /guard/job -y')
  await type('zkops create -p --null /guard/job -y', 5)
  await type('zkops create -p /kept --acl world:anyone:r -y', 5)
  expect(await valueAt('/kept')).toBe('value')
})

test('rm -f accepts a missing znode, and put refuses empty input', async () => {
  await create({ '/old': 'value' })
  expect(await type('zkops put /old -y </dev/null', 2)).toContain('standard input is empty')
  expect(await valueAt('/old')).toBe('value')
  expect(await type('printf new | zkops put /old -y')).toContain('read from standard input')
  expect(await type('zkops rm -f /old -y && zkops rm -f /old -y')).toMatch(/done: .*Nothing to do/s)
  await type('zkops rm /old -y', 3)
  await type("zkops rm -f '/o*' -y", 3)
})

test('the stat of an ephemeral znode leads to its session', async () => {
  await withClient(async (client) => {
    await client.create('/my lock', null, 'ephemeral')
    const stat = await type(`zkops stat '/my lock' --ensemble ${server.status.name}`)
    expect(await type(/run: (.*)/.exec(stat)[1])).toContain(`session ${/ephemeralOwner (.*)/.exec(stat)[1]}`)
  })
})

test('watch reports children, and get --decode prints a compressed value whole', async () => {
  const table = Array.from({ length: 2000 }, (_, id) => ({ id, state: 'ONLINE' }))
  await create({ '/ids': null, '/table': gzipSync(JSON.stringify(table)) })
  expect(JSON.parse(await type('zkops get /table --decode'))).toEqual(table)
  using watch = terminal('exec zkops watch /ids')
  await watch.shows('exists')
  await create({ '/ids/1': '' })
  await watch.shows(/child .* \+1\n/)
})

test('the shell says that its session has expired', async () => {
  await using proxy = await wireProxy(server.connect)
  using shell = terminal(`exec zkops shell -y -c ${proxy.connect}`)
  await shell.shows('/> ')
  await shell.press('create -e /eph x\r', /Created.*\/> /s)
  proxy.faults.closed = true
  proxy.cut()
  await expect.poll(() => valueAt('/eph'), { timeout: 40_000, interval: 500 }).toBeUndefined()
  proxy.faults.closed = false
  await shell.press('ls /\r', 'the old session has expired')
})

test('metrics come from the AdminServer, or else from srvr', async () => {
  const named = `--ensemble ${server.status.name}`
  const all = JSON.parse(await type(`zkops metrics --json ${named}`))
  await expectValid('ensemble-metrics', all)
  expect(all.members).toMatchObject([
    { via: 'admin', metrics: { zk_server_state: 'standalone', zk_cnt_fsynctime: expect.any(Number) } },
  ])
  const settings = JSON.parse(await type(`zkops config get maxSessionTimeout --json ${named}`))
  await expectValid('ensemble-metrics', settings)
  expect(settings.files[0].values).toMatchObject([{ key: 'maxSessionTimeout', value: '6000' }])
  const { members } = JSON.parse(await type(`zkops metrics maxSessionTimeout --command conf --json ${named}`))
  expect(members[0].response).toBe('max_session_timeout=6000\n')
  expect(await type(`zkops metrics 'znode*count' ${tls}`)).toMatch(
    /^METRIC.*\nzk_znode_count +\d+\n.*only the metrics of srvr/,
  )
  expect(await type(`zkops metrics state version ${tls}`)).toMatch(/^zk_version +3\..*^zk_server_state +standalone$/ms)
  expect(await type('zkops ruok 2>/dev/null')).toBe('imok')
  expect(await type('zkops 4lw srvr')).toMatch(/^Zookeeper version/)
  expect(await type('zkops envi', 1)).toMatch(/Add\s+mntr,conf,envi\s+to\s+the\s+commands/)
  await type('zkops 4lw srst', 2)
})

test('logs are found by asking the server, and filtered by level', async () => {
  const { logFile } = server.status.servers[0]
  const warning = readFileSync(logFile, 'utf8')
    .split('\n')
    .find((line) => line.includes('WARN'))
  const output = await type(`zkops logs --level WARN --since 1h --ensemble ${server.status.name}`)
  expect(output).toContain(`server.1 ${warning}\n`)
  expect(output).not.toContain(' INFO ')
  expect(await type('zkops logs', 2)).toContain('Run: zkops logs --connect local://')
})
