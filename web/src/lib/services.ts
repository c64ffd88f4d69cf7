import type { Schemas } from './api';

/** A shape of health. "idle" is up but takes nothing new; "out" is down and disabled. */
export type Health = 'up' | 'risk' | 'down' | 'idle' | 'out' | 'unknown';
/** What the last five minutes have shown of a service's clients. */
export type Basis = 'request' | 'packets' | 'nothing' | 'standby';
export type Traffic = Schemas['MonitorTraffic'];

/** A real server in one service. */
export interface Server {
  /** As the data path names it: "198.51.100.11:80". */
  key: string;
  ip: string;
  health: Health;
  weight: number;
  /** Absent if ipvsadm made the service. */
  status?: Schemas['ServerStatus'];
  /** Absent while the server is out of the data path. */
  traffic?: Traffic;
}

export interface Service {
  /** As the API names it: "tcp/192.0.2.1:80". */
  key: string;
  protocol: string;
  address: string;
  vip: string;
  health: Health;
  servers: Server[];
  /** How many servers take new connections. */
  serving: number;
  /** Absent if ipvsadm made the service. */
  virtual?: Schemas['VirtualStatus'];
  traffic?: Traffic;
  /** Absent if the director does not say. */
  basis?: Basis;
}

/** Sorts the worst first. */
export const severity: Record<Health, number> = { down: 0, risk: 1, out: 2, idle: 3, unknown: 4, up: 5 };
export const worst = (all: Health[]): Health => all.reduce((a, b) => (severity[b] < severity[a] ? b : a), 'up');
export const troubled = ({ health }: { health: Health }) => health === 'down' || health === 'risk';

/** Puts trouble first, and leaves the rest in its order. */
export const worstFirst = (a: { health: Health }, b: { health: Health }) =>
  Math.min(severity[a.health], severity.out) - Math.min(severity[b.health], severity.out);

/** All shapes in their order if they fit, else the worst. */
export const fitted = (all: Health[], room: number) =>
  all.length <= room ? all : all.toSorted((a, b) => severity[a] - severity[b]).slice(0, room);

/** Whether a screen has room for every server of every service. */
export const isSmall = (services: Service[]) => services.length <= 4 && services.flatMap(({ servers }) => servers).length <= 12;

/** A healthy server that somebody disabled. */
export const spareOf = ({ servers }: Service) => servers.find(({ status }) => status?.alive && status.override?.disabled);

export const sum = (services: Service[], field: keyof Traffic) =>
  services.reduce((total, { traffic }) => total + (traffic?.[field] ?? 0), 0);

/** Returns the IP address of "192.0.2.1:80" or "[2001:db8::1]:80". */
export const ipOf = (address: string) =>
  address.startsWith('[') ? address.slice(1, address.indexOf(']')) : address.slice(0, address.lastIndexOf(':'));

/** Joins the configured services with the data path's. */
export function servicesOf(view: Schemas['MonitorView']): Service[] {
  const virtuals = new Map<string, Schemas['VirtualStatus']>();
  for (const virtual of view.status?.virtual_servers ?? []) {
    for (const key of virtual.services ?? []) virtuals.set(key, virtual);
  }
  const counted = view.services ?? {};
  const keys = new Set([...virtuals.keys(), ...Object.keys(counted)]);
  const bases = view.status?.rests_on as Record<string, Basis> | undefined;
  return [...keys].map((key) => ({
    ...serviceOf(key, virtuals.get(key), counted[key]),
    basis: bases && (bases[key] ?? 'nothing'),
  }));
}

function serviceOf(key: string, virtual?: Schemas['VirtualStatus'], traffic?: Schemas['MonitorServiceTraffic']): Service {
  const [kind = '', address = ''] = key.split('/');
  const protocol = kind.replace('mark', 'fwm').toUpperCase();
  const port = /:\d+$/.exec(address)?.[0]; // a firewall mark has none
  const counted = traffic?.servers ?? {};
  const servers: Server[] = virtual
    ? (virtual.real_servers ?? []).map((status) => {
        // Only NAT and FULLNAT can change the port.
        const keepsPort = translates(status.forwarding) || status.address in counted;
        const key = keepsPort ? status.address : status.address.replace(/:\d+$/, port ?? ':0');
        return { key, ip: ipOf(key), health: serverHealth(status), weight: status.weight, status, traffic: counted[key] };
      })
    : Object.entries(counted).map(([key, traffic]) => ({
        key,
        ip: ipOf(key),
        health: traffic.weight ? 'unknown' : 'idle',
        weight: traffic.weight ?? 0,
        traffic,
      }));
  const serving = servers.filter(({ weight }) => weight).length;
  const health = serviceHealth(servers, serving, virtual);
  return { key, protocol, address, vip: port ? ipOf(address) : key, health, servers, serving, virtual, traffic };
}

function serverHealth(server: Schemas['ServerStatus']): Health {
  if (server.standby) return 'idle';
  if (server.checks?.length && !server.checks.some((check) => check.has_run)) return 'unknown';
  if (!server.alive) return server.override?.disabled ? 'out' : 'down';
  return server.weight > 0 ? 'up' : 'idle';
}

function serviceHealth(servers: Server[], serving: number, virtual?: Schemas['VirtualStatus']): Health {
  if (!virtual && !serving) return 'down';
  if (!virtual || virtual.suspended) return 'unknown';
  if (!serving) return servers.some((server) => server.health === 'unknown') ? 'unknown' : 'down';
  return !virtual.quorum || servers.some(troubled) ? 'risk' : 'up';
}

/** Reports whether a forwarding method rewrites addresses, so that replies pass the director. */
export const translates = (forwarding: string) => forwarding === 'Masq' || forwarding === 'FullNat';

/** A server's weight as the file, the overrides and the quorum count it: before weight_by_load changes it. */
export const baseWeight = ({ status, weight }: Server) => weight && (status?.by_load?.weight_base ?? weight);
