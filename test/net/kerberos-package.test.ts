import { expect, test, vi } from 'vitest'
import { gssProcess } from '../../src/net/client/sasl/gss-process.ts'
import { scratch } from '../helpers/servers/secured-ensemble.ts'

const installation = vi.hoisted(() => ({ directory: '' }))
vi.mock('node:module', async (original) => {
  const module = await original<typeof import('node:module')>()
  return {
    ...module,
    createRequire: () => ({ resolve: () => module.createRequire('/').resolve(`${installation.directory}/kerberos`) }),
  }
})

test.each([
  ['missing', null, 'is not installed or not built'],
  ['installed without its build script', "require('./build/Release/kerberos.node')", 'is not installed or not built'],
  [
    'without its system libraries',
    "throw new Error('libgssapi_krb5.so.2: not found')",
    'cannot be loaded: libgssapi_krb5',
  ],
])('a kerberos package that is %s is reported with a remedy', async (_, source, message) => {
  const files = scratch()
  installation.directory = files.path
  if (source !== null) files.write('kerberos.js', source)
  const gss = gssProcess({ environment: {}, overrides: '', timeoutMs: 50_000 })
  await expect(gss({ call: 'start', service: 'zookeeper@localhost', principal: null })).rejects.toMatchObject({
    code: 'environment.kerberos',
    message: expect.stringContaining(message),
    hint: expect.stringContaining('--allow-scripts=kerberos'),
  })
})
