import { killTests } from '../../helpers/reconfig-faults.ts'

killTests(0)
