import { describe } from 'vitest'
import { FULL } from '../../helpers/fixtures.ts'
import { killTests } from '../../helpers/reconfig-faults.ts'

describe.runIf(FULL)('shard 1', () => killTests(1))
