import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { onTestFinished } from 'vitest'
import { isListening } from '../../../src/net/listening.ts'
import { reservePorts } from '../servers/ports.ts'

export const REALM = 'ZKOPS.TEST'

/** An MIT KDC on loopback; `await using` stops it. */
export interface Kdc extends AsyncDisposable {
  /** The path of krb5.conf. */
  readonly config: string
  readonly port: number
  /** Creates the principal if needed, gives it new keys, and returns the path of a keytab with them. */
  keytab(principal: string, name: string): string
  /** Returns the name of a new ticket cache with a ticket of the principal. */
  kinit(principal: string, keytab: string): string
}

export function krb5Config(port: number): string {
  return `[libdefaults]
default_realm = ${REALM}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
udp_preference_limit = 1
[realms]
${REALM} = {
  kdc = 127.0.0.1:${port}
}
[domain_realm]
localhost = ${REALM}
`
}

export async function startKdc(directory: string): Promise<Kdc> {
  mkdirSync(directory, { recursive: true })
  const file = (name: string): string => join(directory, name)
  const port = (await reservePorts(1))[0]!
  writeFileSync(file('krb5.conf'), krb5Config(port))
  writeFileSync(
    file('kdc.conf'),
    `[kdcdefaults]\nkdc_listen = 127.0.0.1:${port}\nkdc_tcp_listen = 127.0.0.1:${port}\n[logging]\ndefault = FILE:${file('log')}\n` +
      `[realms]\n${REALM} = {\n  database_name = ${file('principal')}\n  key_stash_file = ${file('stash')}\n}\n`,
  )
  const env = {
    PATH: `${process.env.PATH}:/usr/sbin`,
    KRB5_CONFIG: file('krb5.conf'),
    KRB5_KDC_PROFILE: file('kdc.conf'),
  }
  const run = (program: string, ...args: readonly string[]): Buffer =>
    execFileSync(program, args, { env, stdio: 'pipe' })
  run('kdb5_util', 'create', '-s', '-r', REALM, '-P', 'master')
  const kdc = spawn('krb5kdc', ['-n'], { env, stdio: 'ignore' })
  onTestFinished(() => void kdc.kill())
  const exited = once(kdc, 'exit')
  while (!(await isListening('127.0.0.1', port, 1000, null))) {
    if (kdc.exitCode !== null) throw new Error(`krb5kdc exited with ${kdc.exitCode}`)
    await sleep(20)
  }
  return {
    config: env.KRB5_CONFIG,
    port,
    keytab(principal, name) {
      run('kadmin.local', '-q', `addprinc -randkey +requires_preauth ${principal}`)
      run('kadmin.local', '-q', `ktadd -k ${file(name)} ${principal}`)
      return file(name)
    },
    kinit(principal, keytab) {
      const cache = `${keytab}.cache`
      run('kinit', '-k', '-t', keytab, '-c', cache, principal)
      return cache
    },
    async [Symbol.asyncDispose]() {
      kdc.kill()
      await exited
    },
  }
}

export const keytabLogin = (section: string, principal: string, keytab: string): string =>
  `${section} {\n  com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="${keytab}"\n` +
  `  storeKey=true useTicketCache=false principal="${principal}@${REALM}";\n};\n`
