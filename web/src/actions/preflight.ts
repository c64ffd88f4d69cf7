import type { Schemas } from '../lib/api';
import { live } from '../lib/live.svelte';
import { t } from './words';

/** What speaks for and against moving a virtual router away, or taking it back. The director checks again. */
export function preflight(router: Schemas['RouterStatus'], back: boolean): { ok: boolean; text?: string }[] {
  const check = (name: 'backup' | 'synced' | 'serves', ok = false) => ({ ok, text: t[name][Number(ok)] });
  const { sync, virtual_servers: virtuals, directors } = live.status ?? {};
  const missing = lacking(router, back);
  if (back)
    return [
      ...missing,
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
    ...missing,
    ...(directors ? [check('backup', hasBackup)] : []),
    check(
      'synced',
      peers.some((peer) => peer.has_ours),
    ),
    ...(peers.length && !missing.length
      ? [
          check(
            'serves',
            peers.some((peer) => !peer.virtual_servers_without_quorum),
          ),
        ]
      : []),
  ];
}

const mostLacking = 3;

/** The services of the VIPs that move, and the firewall marks, that the next MASTER lacks. */
function lacking(router: Schemas['RouterStatus'], back: boolean) {
  const { vrrp = [], directors = [] } = live.status ?? {};
  const moves = (instance = router.name) =>
    vrrp.some(
      ({ name, sync_group }) => name === instance && (name === router.name || (sync_group && sync_group === router.sync_group)),
    );
  return directors
    .flatMap(({ name, differences = [] }) =>
      differences
        .filter(({ setting, instance, here, there }) => setting === 'virtual_server' && !(back ? here : there) && moves(instance))
        .map(({ service }) => ({ ok: false, text: t.lacks(back ? live.name : name, service) })),
    )
    .slice(0, mostLacking);
}
