import { withEnsembleLock } from '../../../src/change/ensemble/local-lock.ts'

// Takes the lock of an ensemble, prints "locked", and holds the lock until the process is killed.

await withEnsembleLock(process.argv[2]!, () => {
  console.log('locked')
  return new Promise((resolve) => setTimeout(resolve, 60_000))
})
