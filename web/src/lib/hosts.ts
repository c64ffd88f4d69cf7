import type { Schemas } from './api';
import { troubled, worst, type Health, type Server, type Service } from './services';

/** A machine, with its place in every service. Its agent tells which addresses belong together. */
export interface Host {
  /** Its first address. */
  key: string;
  name: string;
  health: Health;
  places: { service: Service; server: Server }[];
  machine?: Schemas['Machine'];
}

export function hostsOf(services: Service[], machines: Schemas['Machine'][]): Host[] {
  const byAddress = new Map<string, Host>();
  for (const machine of machines) {
    const key = machine.addresses?.[0] ?? machine.name;
    const host: Host = { key, name: machine.name || key, health: 'unknown', places: [], machine };
    for (const address of machine.addresses ?? []) byAddress.set(address, host);
  }
  for (const service of services) {
    for (const server of service.servers) {
      const host: Host = byAddress.get(server.ip) ?? { key: server.ip, name: server.ip, health: 'unknown', places: [] };
      host.places.push({ service, server });
      byAddress.set(server.ip, host);
    }
  }
  return [...new Set(byAddress.values())].map((host) => ({ ...host, health: hostHealth(host) }));
}

function hostHealth({ places, machine }: Host): Health {
  const servers = places.map((place) => place.server);
  const serves = servers.some((server) => server.health === 'up');
  if (servers.some(troubled)) return serves ? 'risk' : 'down';
  if (servers.length && !serves) return worst(servers.map((server) => server.health));
  if (machine?.state === 'silent' || machine?.state === 'refused') return 'risk';
  return serves || machine?.state === 'answers' ? 'up' : 'unknown';
}
