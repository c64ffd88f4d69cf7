<script lang="ts">
  import { count, mbit } from '../lib/format';
  import { lastHour } from '../lib/history.svelte';
  import { live } from '../lib/live.svelte';
  import { href } from '../lib/route.svelte';
  import { worstFirst, type Service } from '../lib/services';
  import { steady } from '../lib/table.svelte';
  import Pool from '../services/Pool.svelte';
  import Role from '../services/Role.svelte';
  import { t } from '../services/words';
  import Spark from '../ui/Spark.svelte';

  // A coarse measure, so that similar services don't swap places every second.
  const load = (service: Service) => Math.floor(Math.log2(1 + (service.traffic?.packets_in ?? 0)));
  const table = steady(
    () => live.services,
    (all) => all.toSorted((a, b) => worstFirst(a, b) || load(b) - load(a)),
  );
  const rows = $derived(table.rows.slice(0, 8));
  const history = lastHour(() => ({ service: rows.map((service) => service.key).sort() }));
</script>

<table class="fixed" {@attach table.attach}>
  <thead>
    <tr>
      <th class="w-48">{t.protocol}</th><th>{t.address}</th><th class="w-96 only-widest">{t.scheduler}</th><th class="w-200">
        {t.servers}
      </th>
      <th class="n w-72 only-wide">{t.active}</th><th class="n w-72">{t.fresh}</th><th class="n w-72 only-widest">{t.mbit}</th><th
        class="w-160 only-wider"
      >
        {t.freshHour}
      </th>
    </tr>
  </thead>
  <tbody>
    {#each rows as service (service.key)}
      <tr>
        <td>{service.protocol}</td>
        <td><a class="addr" href={href('service', { key: service.key })}>{service.address}</a> <Role {service} /></td>
        <td class="only-widest">{service.virtual?.scheduler}</td>
        <td><Pool {service} /></td>
        <td class="n only-wide">{count(service.traffic?.active)}</td>
        <td class="n">{count(live.rate(service.traffic?.connections_per_second, service))}</td>
        <td class="n only-widest">{mbit(live.rate(service.traffic?.bytes_in_per_second, service))}</td>
        <td class="only-wider"><Spark curve={history('connections_per_second', service.key)} width={146} /></td>
      </tr>
    {/each}
  </tbody>
</table>
