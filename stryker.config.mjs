// Mutation testing of the format readers, the quorum model, the preflight and the data verdict:
// npm run test:mutation -- --mutate src/formats/jute/reader.ts
export default {
  mutate: [
    'src/quorum/*.ts',
    'src/formats/{checksum,compression,jute,payload,snapshot,txnlog,txnlog/txn}/*.ts',
    'src/formats/kernel/{body,kernel}.ts',
    'src/ensemble/preflight/*.ts',
    'src/operations/ensemble/preflight.ts',
    'src/tree/verdict/*.ts',
    'src/znodes/members/gate.ts',
    // These files hold messages or declarations.
    '!**/{counterexample,findings,end-findings,node-findings,servers,end-servers,damage,*.d}.ts',
  ],
  mutator: { excludedMutations: ['StringLiteral'] },
  testRunner: 'vitest',
  vitest: { configFile: 'test/mutation.config.ts' },
  reporters: ['clear-text', 'progress'],
  clearTextReporter: { reportTests: false },
  dryRunTimeoutMinutes: 30,
  tempDirName: 'tmp/stryker',
  ignorePatterns: ['/dist', '/release', '/coverage'],
  disableTypeChecks: false,
  // Stryker would rewrite tsconfig.json with the compiler API, which TypeScript 7 does not have.
  tsconfigFile: '',
}
