import { catalogue } from './catalogue.svelte';
import { settings } from './settings.svelte';

/** Turns keepalived's "[192.0.2.1]:tcp:80" into "192.0.2.1:80". */
export const plainNames = (text: string) =>
  text.replace(
    /\[([\da-f:.]+)\]:(tcp|udp|sctp):(\d+)/g,
    (_, ip: string, protocol: string, port: string) =>
      `${protocol === 'tcp' ? '' : `${protocol.toUpperCase()} `}${ip.includes(':') ? `[${ip}]` : ip}:${port}`,
  );

/** A message from the director or an agent, in the chosen language. */
export const reasonText = (reason = '') => (settings.language === 'zh' ? catalogue.translate(reason) : reason);

/** Appends a reason to a sentence. The kind of check that found it is left to the service's screen. */
export function withReason(sentence: string, reason?: string): string {
  if (!reason) return sentence;
  return sentence + (settings.language === 'zh' ? '：' : ': ') + reasonText(reason.replace(/\b(?:TCP_CHECK|HTTP_GET): /, ''));
}
