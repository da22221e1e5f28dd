/** A znode name whose parts take effect in HTML or on a terminal unless they are escaped. */
export const HOSTILE = [
  `<script>document.title='taken'</script>`,
  `"><img src="http://example.org/x" onerror="document.title='taken'">`,
  `' style='display:none`,
  '</title></style></svg>&lt;',
  '\u202egnp.exe\u2066',
  '\x1b[31m\n\t',
].join('')
