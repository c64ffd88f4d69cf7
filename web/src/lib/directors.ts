import type { Schemas } from './api';
import { ipOf } from './services';

export interface Director {
  key: string;
  name: string;
  /** This console's director. */
  self?: boolean;
  /** Its traffic is part of the rates. */
  counted?: boolean;
  /** Set while it does not answer. Its routers are then known from its adverts at most. */
  silentSince?: string;
  routers: Schemas['PeerRouter'][];
  inStep?: boolean;
}

export const isMaster = (router: { state: string }) => router.state === 'MASTER';

/** All directors by name, so that every console draws the same picture. */
export function directorsOf(status: Schemas['Snapshot'], name: string, counted: string[] = []): Director[] {
  const synced = (status.sync?.peers ?? []).filter((peer) => peer.has_ours).map((peer) => ipOf(peer.address));
  const heard = advertisers(status);
  const peers = status.directors?.map((peer): Director => ({
    key: peer.address,
    name: peer.name,
    counted: counted.includes(peer.address),
    silentSince: peer.state === 'answers' || peer.state === 'asking' ? undefined : (peer.heard ?? peer.since),
    routers: peer.state === 'answers' ? (peer.vrrp ?? []) : (heard.find(({ key }) => key === peer.address)?.routers ?? []),
    inStep: synced.includes(peer.address),
  }));
  const self = { key: '', name, self: true, counted: true, routers: status.vrrp ?? [], inStep: status.sync?.in_step };
  return [self, ...(peers ?? heard)].sort((a, b) => a.name.localeCompare(b.name));
}

/** The MASTERs that a BACKUP hears. */
function advertisers(status: Schemas['Snapshot']): Director[] {
  const backups = (status.vrrp ?? []).filter((router) => router.state === 'BACKUP' && router.last_advert);
  // IPv6 adverts come from a link-local address. If there is one IPv4 sender, take them for that director's.
  const senders = backups.map((router) => router.last_advert?.from ?? '');
  const [first, second] = new Set(senders.filter((from) => !from.includes(':')));
  return [...Map.groupBy(backups, (_, i) => (second ? undefined : first) ?? senders[i] ?? '')].map(([key, routers]) => ({
    key,
    name: key,
    routers: routers.map((router) => ({ ...router, state: 'MASTER' })),
  }));
}

/** The director that gets a VIP's traffic. For a mark or an address outside VRRP: a MASTER if there is one, else this director. */
export function holderOf(directors: Director[], vip: string): Director | undefined {
  const routersOf = (director: Director) => director.routers.filter((router) => router.addresses?.includes(vip));
  const shared = directors.some((director) => routersOf(director).length);
  const masters = directors.filter((director) => (shared ? routersOf(director) : director.routers).some(isMaster));
  return (
    masters.find((director) => director.self) ?? masters[0] ?? (shared ? undefined : directors.find((director) => director.self))
  );
}
