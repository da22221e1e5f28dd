import { posix } from 'node:path'
import { whileStopped } from '../support/advice.ts'

const TEMPORARY_DIRECTORY = /^\/(tmp|var\/tmp|dev\/shm|run|var\/run)(\/|$)/

/** Whether a reboot or the cleanup of temporary files deletes what is at this absolute path. */
export const isTemporary = (path: string): boolean => TEMPORARY_DIRECTORY.test(posix.normalize(path))

export const PERSISTENT_DIRECTORY_REMEDY = `Use a persistent directory such as /var/lib/zookeeper. ${whileStopped('move the data there')}`
