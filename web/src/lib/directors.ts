import type { Schemas } from './api';
import { ipOf } from './services';

export interface Director {
  key: string;
  name: string;
  /** This console's director. Only its traffic is known. */
  self?: boolean;
  /** Set while it does not answer. Its routers are then unknown. */
  silentSince?: string;
  routers: Schemas['PeerRouter'][];
  inStep?: boolean;
}

export const isMaster = (router: { state: string }) => router.state === 'MASTER';

/** All directors by name, so that every console draws the same picture. */
export function directorsOf(status: Schemas['Snapshot'], name: string): Director[] {
  const synced = (status.sync?.peers ?? []).filter((peer) => peer.has_ours).map((peer) => ipOf(peer.address));
  const peers = status.directors?.map((peer): Director => ({
    key: peer.address,
    name: peer.name,
    silentSince: peer.state === 'answers' ? undefined : (peer.heard ?? peer.since),
    routers: peer.state === 'answers' ? (peer.vrrp ?? []) : [],
    inStep: synced.includes(peer.address) || synced.includes(ipOf(peer.address)),
  }));
  const self = { key: '', name, self: true, routers: status.vrrp ?? [], inStep: status.sync?.in_step };
  return [self, ...(peers ?? advertisers(status))].sort((a, b) => a.name.localeCompare(b.name));
}

/** Without a machines block, a BACKUP knows its MASTER from the adverts alone. */
function advertisers(status: Schemas['Snapshot']): Director[] {
  const backups = (status.vrrp ?? []).filter((router) => router.state === 'BACKUP' && router.last_advert);
  return [...Map.groupBy(backups, (router) => router.last_advert?.from ?? '')].map(([key, routers]) => ({
    key,
    name: key,
    routers: routers.map((router) => ({ ...router, state: 'MASTER' })),
  }));
}

/** The director that gets a VIP's traffic. For an address outside VRRP, that is this one. */
export function holderOf(directors: Director[], vip: string): Director | undefined {
  const routersOf = (director: Director) => director.routers.filter((router) => router.addresses?.includes(vip));
  const shared = directors.some((director) => routersOf(director).length);
  const masters = directors.filter((director) => !shared || routersOf(director).some(isMaster));
  return masters.find((director) => director.self) ?? masters[0];
}
