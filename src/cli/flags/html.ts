import { fileFlag } from './common.ts'

export const html = fileFlag({ summary: 'File for an additional, self-contained HTML report with charts.' })
