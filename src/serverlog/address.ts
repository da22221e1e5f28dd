/** An address as Java prints it: `host/192.0.2.1:2181`, `/192.0.2.1:2181` or `host:2181`. */
export const ADDRESS = String.raw`[\w.-]*/?(?:<unresolved>|\[[\w:%.]+\]|[\w.:%-]+):\d{2,5}\b`
export const LOOPBACK = /(?:^|\/)(?:127\.\d+\.\d+\.\d+|\[?(?:0:){7}1\]?|\[?::1\]?):\d+$|^localhost[:/]/

/** Formats as `host:2181` or `host/192.0.2.1:2181`, without Java's leading slash or `<unresolved>`. */
export function addressText(logged: string): string {
  return logged.replace(/^\/|\/<unresolved>/, '').replace(/^([^/]+)\/\1(?=:)/, '$1')
}
