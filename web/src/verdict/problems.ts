import type { Schemas } from '../lib/api';
import { moment } from '../lib/format';
import { live } from '../lib/live.svelte';
import { plainNames, withReason } from '../lib/reasons';
import { href } from '../lib/route.svelte';
import type { Health } from '../lib/services';
import { settings } from '../lib/settings.svelte';
import { chinese } from './chinese';
import { t } from './words';

export type Problem = Schemas['Problem'];

/** All problems, the worst first. */
export const problems = (): Problem[] => live.status?.verdict?.problems ?? [];
export const urgent = (problem: Problem) => problem.level !== 'notice';
export const healthOf = (problem: Problem): Health =>
  (({ critical: 'down', warning: 'risk', notice: 'idle' }) as const)[problem.level];

const screenCodes = {
  services: /^(server_|service_|sorry_|quorum_|mass_|no_writer)/,
  servers: /^(agent_|machine_|memory_|disk_|settings_)|_arp$/,
  data: /^(database_|files_|backup_)/,
  failover: /^(vrrp_|vip_|sync_|bfd_|director_|other_addresses)|_masters?$/,
  config: /^(reload_|left_out)/,
};

/** The screen that shows more about a problem. */
export const screenOf = ({ code }: Problem) => Object.entries(screenCodes).find(([, codes]) => codes.test(code))?.[0] ?? 'events';

const dataTabs: Record<string, string> = { database: 'database', backup: 'backups' };
export const linkTo = (problem: Problem) => href(screenOf(problem), { tab: dataTabs[problem.code.replace(/_.*/, '')] ?? '' });

/** A problem in the chosen language. A code of a later version stays English. */
export function wordsOf(problem: Problem) {
  const templates = settings.language === 'zh' ? chinese[problem.code] : undefined;
  const values: Record<string, string | undefined> = { ...problem.values, server: problem.values?.server?.replace(' at ', ' ') };
  const filled = templates?.map((text) => text.replace(/{(\w+)}/g, (_, name: string) => values[name] ?? ''));
  const [what = '', why = '', advice = ''] = filled ?? [problem.what, problem.why, problem.advice];
  const where = plainNames(problem.director ? t.on(problem.director, what) : what);
  return {
    what: where,
    /** What, since when, and why. */
    sentence: withReason(problem.since ? t.since(where, moment(problem.since)) : where, why),
    advice: t.sentence(advice),
  };
}
