import { expect, test } from 'vitest'
import { type JaasLogin, jaasLogin } from '../../src/config/client/jaas-login.ts'
import { parseJaas } from '../../src/config/java/jaas.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'

const login = (text: string, section = 'Client'): JaasLogin =>
  jaasLogin(text, { file: 'jaas.conf', section, properties: new Map([['user.home', '/home/ops']]) })
const kerberos = (options: string): JaasLogin =>
  login(`Client { com.sun.security.auth.module.Krb5LoginModule required ${options}; };`)

test.each([
  ['Client { a.DigestLoginModule required username="ops" password="pw"; };', 'pw'],
  [
    'KafkaServer { a.B required username="x" password="y"; };\r\nClient{a.PlainLoginModule REQUIRED username = ops\r\npassword=pw}',
    'pw',
  ],
  ['/* Client { }; */ // x\n# y\nClient { a.B optional /* z */ username=ops // w\n password=1234; };', '1234'],
  [`Client { a.B required username='ops' password="a//b /*c*/ ;}#'"; };`, "a//b /*c*/ ;}#'"],
  [String.raw`Client { a.B required username=ops password="\"\\\t\101\q$ä"; };`, '"\\\tAq$ä'],
  ['Client { a.Other optional debug=true; a.B required username=ops password=""; };', ''],
])('reads the password in %j', (text, password) => {
  expect(login(text)).toEqual({ mechanism: 'DIGEST-MD5', user: 'ops', password })
})

test('reads keytabs and ticket caches', () => {
  expect(kerberos(`useKeyTab=true keyTab="\${user.home}/a.keytab" principal="ops@A" useTicketCache=false`)).toEqual({
    mechanism: 'GSSAPI',
    principal: 'ops@A',
    keytab: { path: '/home/ops/a.keytab' },
    ticketCache: null,
  })
  expect(kerberos('useKeyTab="TRUE" keyTab="file:///a" principal=ops')).toMatchObject({ keytab: { path: '/a' } })
  expect(kerberos('useKeyTab=false keyTab=/a useTicketCache=true')).toMatchObject({
    keytab: null,
    ticketCache: { name: null },
  })
  expect(() => kerberos('useKeyTab=true keyTab=/a')).toThrow('has no principal')
  expect(() => kerberos('principal=ops')).toThrow('neither a keytab nor a ticket cache')
})

test.each([
  ['hunter2', 'line 1: expected "{" after the section name, but the file ends'],
  ['Client {\n a.B required\n password="hunter2;\n};', 'line 3: the closing quote is missing'],
  ['Client {\r\n a.B required password=a hunter2;\n};', 'line 2: expected "=" after the option name'],
  ['Client { a.B hunter2; };', 'expected required, requisite, sufficient or optional'],
  ['\n/* hunter2', 'line 2: the comment is not closed'],
  ['Client { a.B required username=a password=hunter2;', 'but the file ends'],
  ['Client {};\nClient {};', 'line 2: a section with this name is already defined'],
  ['Server { a.B required user_ops="hunter2"; };', 'has no Client section (found: Server)'],
  ['Client { a.B required user_ops="hunter2"; };', 'neither a username nor a Krb5LoginModule'],
  ['Client { a.B required username=ops; };', 'no password'],
  [`Client { a.B required username=ops password="\${hunter2}"; };`, 'unknown Java system property in password'],
  ['', 'found: none'],
])('rejects %j without quoting the input', (text, message) => {
  expect(() => login(text)).toThrow(
    expect.objectContaining({ code: 'input.malformed', message: expect.stringContaining(message) }),
  )
  expect(() => login(text)).not.toThrow('hunter2')
})

const PIECES = [
  'Client',
  ' ',
  '\n',
  '\r',
  '{',
  '}',
  ';',
  '=',
  '"',
  "'",
  '\\',
  '/',
  '*',
  '#',
  'required',
  'a.B',
  '7',
  'ä',
  '\0',
]

test('any password survives quoting, and any text gives sections or an error with a line', { tags: ['slow'] }, () => {
  const random = seeded(26)
  const text = (): string =>
    Array.from({ length: random() * 30 }, () => PIECES[Math.floor(random() * PIECES.length)]).join('')
  for (let i = 0; i < 3000; i++) {
    const password = text()
    const escaped = password.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')
    expect(login(`Client { a.B required username=u password="${escaped}"; };`)).toMatchObject({ password })
    const parsed = parseJaas(password)
    if ('error' in parsed) expect(parsed.line).toBeLessThanOrEqual(password.split(/\r\n?|\n/).length)
  }
})
