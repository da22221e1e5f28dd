import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startApiServer } from '../../helpers/programs/kube-apiserver.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'
import { evenlySpaced } from '../../helpers/runner/sample.ts'

const PROFILES = ['dev', 'small', 'medium', 'large', 'observer', 'cross-dc']

test.runIf(shouldTestWith('micromamba'))(
  'a real API server accepts the generated manifests',
  async () => {
    const cwd = mkdtempSync(join(tmpdir(), 'zkops-kubernetes-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    const { kubectl } = await startApiServer(cwd)
    const succeed = async (...args: readonly string[]): Promise<string> => {
      const { exitCode, stdout, stderr } = await kubectl(...args)
      expect(exitCode, stderr).toBe(0)
      expect(stderr).not.toContain('PodSecurity')
      return stdout
    }
    const generate = async (profile: string, name: string, ...more: readonly string[]): Promise<string> => {
      const args = ['--profile', profile, '--name', name, '--output', name, '--with', 'kubernetes,prometheus', ...more]
      const env = { XDG_CONFIG_HOME: cwd, ZKOPS_PASSWORD: 'secret' }
      const { exitCode, stderr } = await zkops(
        ['config', 'generate', '--server', '1=a,2=b,3=c', ...args, '--execute'],
        { cwd, env },
      )
      expect(exitCode, stderr).toBe(0)
      return `${name}/kubernetes`
    }
    await succeed('label', 'namespace', 'default', 'pod-security.kubernetes.io/warn=restricted')
    for (const profile of FULL ? PROFILES : evenlySpaced(PROFILES, 1)) {
      const applied = await succeed(
        'apply',
        '--dry-run=server',
        '--validate=strict',
        '-Rf',
        await generate(profile, profile),
      )
      expect(applied.match(/created/g)).toHaveLength(7)
    }

    // After the first start, an update must not let empty members vote again.
    const manifests = await generate('small', 'no')
    await succeed('apply', '-f', `${manifests}/bootstrap`, '-f', manifests)
    await succeed('delete', '-f', `${manifests}/bootstrap`)
    expect(await succeed('apply', '-f', await generate('small', 'no', '--reconfig'))).toContain(
      'statefulset.apps/no configured',
    )
    expect(await succeed('get', 'configmaps', '-o', 'name')).toBe('configmap/no\n')

    const text = readFileSync(join(cwd, manifests, 'statefulset.yaml'), 'utf8')
    writeFileSync(join(cwd, 'invalid.yaml'), text.replace('containerPort: 2181', 'containerPort: 70000'))
    expect((await kubectl('apply', '--dry-run=server', '-f', 'invalid.yaml')).stderr).toContain('65535')
  },
  600_000,
)
