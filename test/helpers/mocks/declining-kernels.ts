/*
 * A mock of the kernels' formatters and of their comparison of znodes, which declines every record. zkops then takes the
 * general TypeScript path, whose output a test compares with that of the kernels.
 */
import { LINE_STOP } from '../../../src/formats/kernel/lines.ts'
import { NODE_LINE_STOP } from '../../../src/formats/snapshot/kernel/lines.ts'
import { DECLINED } from '../../../src/operations/snapshot/diff/fast-compare.ts'

const PRELOAD = `
const { Instance } = WebAssembly
WebAssembly.Instance = function (module, imports) {
  const { exports } = new Instance(module, imports)
  let outputAt = 0
  const decline = (format, table, row, ...rest) => {
    outputAt = rest.at(-2)
    return row
  }
  const mocks = {
    writeLines: decline,
    writeNodes: decline,
    linesAt: () => outputAt,
    lineStop: { value: exports.writeNodes ? ${NODE_LINE_STOP.odd} : ${LINE_STOP.odd} },
    compareNodes: () => ${DECLINED},
    changeText: () => 0,
    changeJson: () => 0,
  }
  return { exports: { ...exports, ...mocks } }
}`

/** Options for `zkops()`. */
export const DECLINING_KERNELS = { nodeArgs: [`--import=data:text/javascript,${encodeURIComponent(PRELOAD)}`] }
