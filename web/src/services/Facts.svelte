<script lang="ts">
  import { answer, api } from '../lib/api';
  import { carrierNames } from '../lib/directors';
  import { duration, unknown } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { poll } from '../lib/poll.svelte';
  import { plainNames } from '../lib/reasons';
  import type { Service } from '../lib/services';
  import Text from '../ui/Text.svelte';
  import { t } from './words';

  let { service }: { service: Service } = $props();

  const { key, virtual } = $derived(service);
  const rules = poll(() => answer(api.GET('/v1/services', { params: { query: { service: key } } })), 10);
  const rule = $derived(rules.value?.[0]);
  const sorry = $derived(virtual?.sorry_server);
</script>

{#snippet fact(name: string, value: string = unknown)}
  <div>
    <dt>{name}</dt>
    <dd><Text text={value} /></dd>
  </div>
{/snippet}

<dl class="line">
  {@render fact(t.service, `${service.protocol} ${service.address} ${virtual?.group ?? ''}`)}
  {@render fact(t.director, carrierNames(live.directors, service.vip).join(', ') || unknown)}
  {@render fact(t.proof, service.basis && t.bases[service.basis])}
  {@render fact(t.scheduler, virtual?.scheduler ?? rule?.scheduler)}
  {@render fact(t.forward, virtual?.forwarding ?? rule?.servers?.[0]?.forwarding)}
  {@render fact(t.persistence, rule && (rule.persistence_seconds ? duration(rule.persistence_seconds) : t.off))}
  {#if virtual}
    {@render fact(
      t.weight,
      t.of(
        virtual.weight_sum,
        service.servers.reduce((sum, { status }) => sum + (status?.weight_configured ?? 0), 0),
      ),
    )}
    {@render fact(t.quorum, `${virtual.quorum_needed}, ${virtual.quorum ? t.held : t.lost}`)}
    {@render fact(t.sorry, sorry ? `${plainNames(sorry.name)} ${sorry.serves ? t.serves : t.standsBy}` : t.off)}
  {/if}
  {@render fact(t.source, virtual ? live.status?.config.split('/').at(-1) : 'ipvsadm')}
</dl>
