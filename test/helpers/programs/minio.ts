import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3'
import { vi } from 'vitest'
import { findProgram } from '../../../src/sandbox/programs.ts'
import { reservePorts } from '../servers/ports.ts'
import { cachedProgram, installProgram } from './conda.ts'
import { shouldTestWith } from './required.ts'

const PROGRAM = findProgram('minio') ?? cachedProgram('minio')
const CREDENTIALS = { accessKeyId: 'zkops-test', secretAccessKey: 'made-up-for-tests' }

/** False on a developer's machine that has neither MinIO nor micromamba. */
export const HAS_MINIO = existsSync(PROGRAM) || shouldTestWith('micromamba')

/** Starts MinIO on loopback with an empty bucket. `env` makes the AWS SDK use it and contact nothing else. */
export async function startMinio() {
  if (!existsSync(PROGRAM)) await installProgram('minio', 'minio-server=2025.01.20.14.49.07')
  const directory = mkdtempSync(join(tmpdir(), 'zkops-minio-'))
  const [port] = await reservePorts(1)
  const endpoint = `http://127.0.0.1:${port}`
  const bucket = 'backups'
  const env = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
  }
  process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED = 'true'
  const client = new S3Client({ endpoint, region: env.AWS_REGION, credentials: CREDENTIALS, forcePathStyle: true })
  let child: ReturnType<typeof spawn> | undefined

  async function start() {
    child = spawn(PROGRAM, ['server', '--quiet', '--address', `127.0.0.1:${port}`, join(directory, 'data')], {
      stdio: 'ignore',
      env: {
        HOME: directory,
        PATH: process.env.PATH,
        MINIO_UPDATE: 'off',
        MINIO_BROWSER: 'off',
        MINIO_ROOT_USER: CREDENTIALS.accessKeyId,
        MINIO_ROOT_PASSWORD: CREDENTIALS.secretAccessKey,
      },
    })
    const createBucket = () =>
      client.send(new CreateBucketCommand({ Bucket: bucket })).catch((error) => {
        if (error.name !== 'BucketAlreadyOwnedByYou') throw error
      })
    await vi.waitFor(createBucket, { timeout: 90_000, interval: 200 })
  }

  async function kill() {
    const running = child
    child = undefined
    if (running === undefined || running.exitCode !== null) return
    running.kill('SIGKILL')
    await once(running, 'exit')
  }

  /** An environment with temporary credentials that may do only these actions. */
  async function restrictedTo(actions: readonly string[]) {
    const statement = { Effect: 'Allow', Action: actions, Resource: ['arn:aws:s3:::*'] }
    const Policy = JSON.stringify({ Version: '2012-10-17', Statement: [statement] })
    const body = String(new URLSearchParams({ Action: 'AssumeRole', Version: '2011-06-15', Policy }))
    const unsigned = { host: `127.0.0.1:${port}`, 'content-type': 'application/x-www-form-urlencoded' }
    const request = { method: 'POST', protocol: 'http:', hostname: '127.0.0.1', path: '/', headers: unsigned, body }
    const { headers } = await (await client.config.signer()).sign(request, { signingService: 'sts' })
    const reply = await (await fetch(endpoint, { method: 'POST', headers, body })).text()
    if (!reply.includes('<SessionToken>')) throw new Error(`MinIO gave no credentials: ${reply}`)
    const field = (name: string) => new RegExp(`<${name}>(.*?)<`).exec(reply)![1]
    return {
      ...env,
      AWS_ACCESS_KEY_ID: field('AccessKeyId'),
      AWS_SECRET_ACCESS_KEY: field('SecretAccessKey'),
      AWS_SESSION_TOKEN: field('SessionToken'),
    }
  }

  async function dispose() {
    client.destroy()
    await kill()
    rmSync(directory, { recursive: true, force: true })
  }

  await start().catch((error) => dispose().then(() => Promise.reject(error)))
  return { endpoint, bucket, env, client, start, kill, restrictedTo, [Symbol.asyncDispose]: dispose }
}
