import type { Schemas } from '../lib/api';
import { live } from '../lib/live.svelte';
import { t } from './words';

/** What speaks for and against moving a virtual router away, or taking it back. The director checks again. */
export function preflight(router: Schemas['RouterStatus'], back: boolean): { ok: boolean; text?: string }[] {
  const check = (name: 'backup' | 'synced' | 'serves', ok = false) => ({ ok, text: t[name][Number(ok)] });
  const { sync, virtual_servers: virtuals, directors } = live.status ?? {};
  if (back)
    return [
      check('synced', sync?.in_step),
      check(
        'serves',
        (virtuals ?? []).every(({ quorum }) => quorum),
      ),
    ];

  const peers = sync?.peers ?? [];
  const theirs = live.directors.flatMap(({ self, routers }) => (self ? [] : routers));
  const hasBackup = theirs.some(
    ({ state, addresses }) => state === 'BACKUP' && addresses?.some((vip) => router.addresses?.includes(vip)),
  );
  return [
    ...(directors ? [check('backup', hasBackup)] : []),
    check(
      'synced',
      peers.some((peer) => peer.has_ours),
    ),
    ...(peers.length
      ? [
          check(
            'serves',
            peers.some((peer) => !peer.virtual_servers_without_quorum),
          ),
        ]
      : []),
  ];
}
