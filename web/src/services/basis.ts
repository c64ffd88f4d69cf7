import { live } from '../lib/live.svelte';
import { ipOf, type Basis, type Service } from '../lib/services';
import { t } from './words';

const bases: Basis[] = ['request', 'packets', 'nothing', 'standby'];

/** Says what a good verdict on all services rests on, and how to get a better proof. Empty if the director doesn't say. */
export function basisNote(services: Service[]): string {
  const countOf = (basis: Basis) => services.filter((service) => service.basis === basis).length;
  const present = bases.filter(countOf);
  const [first] = present;
  if (!first) return '';

  const advice = live.status?.verdict?.rests_on?.without_client_check ? t.addCheck : '';
  if (present.length > 1) return t.mixedBases(present.map((basis) => t.basisCounts[basis](countOf(basis)))) + advice;
  return first === 'request' ? t.everyRequest : t.basisNotes[first] + advice;
}

/** The same for one service. */
export function serviceNote(service: Service): string {
  const { basis } = service;
  if (!basis) return '';

  const unproven = basis === 'packets' || basis === 'nothing';
  return t.basisNotes[basis] + (unproven && lacksCheck(service) ? t.addCheck : '');
}

/** Whether a service could have a client_check, and has none. */
function lacksCheck({ virtual, protocol, address, vip }: Service): boolean {
  if (!virtual || (protocol !== 'TCP' && protocol !== 'UDP')) return false;

  const allPorts = address.endsWith(':0');
  const checks = (live.status?.client_checks ?? []).filter(({ udp }) => (udp ? 'UDP' : 'TCP') === protocol);
  return !checks.some(({ service }) => (allPorts ? ipOf(service) === vip : service === address));
}
