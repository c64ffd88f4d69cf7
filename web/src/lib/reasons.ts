import { settings } from './settings.svelte';

/** Turns keepalived's "[192.0.2.1]:tcp:80" into "192.0.2.1:80". */
export const plainNames = (text: string) =>
  text.replace(
    /\[([\da-f:.]+)\]:(tcp|udp|sctp):(\d+)/g,
    (_, ip: string, protocol: string, port: string) =>
      `${protocol === 'tcp' ? '' : `${protocol.toUpperCase()} `}${ip.includes(':') ? `[${ip}]` : ip}:${port}`,
  );

// Checks and the kernel speak English. These are their most common phrases.
const phrases: [RegExp, string][] = [
  [/connection refused/, '连接被拒绝'],
  [/connection reset( by peer)?/, '连接被重置'],
  [/no route to host/, '主机不可达'],
  [/network is unreachable/, '网络不可达'],
  [/no (?:answer|connection) (?:with)?in ([\d.]+ ?m?s)/, '$1 内无响应'],
  [/HTTP status (\d+), expected/, 'HTTP 状态码 $1，应为'],
  [/the answer is not HTTP/, '响应不是 HTTP'],
  [/^no advert in time$/, '通告超时'],
  [/^the master has stepped down$/, '原 MASTER 已让位'],
  [/^the fault is over$/, '故障已恢复'],
  [/^it begins$/, '启动'],
  [/no check has passed yet/, '尚未通过任何检查'],
];

export const reasonText = (reason: string) =>
  settings.language === 'zh' ? phrases.reduce((text, [english, chinese]) => text.replace(english, chinese), reason) : reason;

/** Appends a reason to a sentence. The kind of check that found it is left to the service's screen. */
export function withReason(sentence: string, reason?: string): string {
  if (!reason) return sentence;
  return sentence + (settings.language === 'zh' ? '：' : ': ') + reasonText(reason.replace(/\b(?:TCP_CHECK|HTTP_GET): /, ''));
}
