<!-- @component If a problem's service has a healthy server that somebody disabled, offers to bring it back. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { live } from '../lib/live.svelte';
  import { spareOf } from '../lib/services';
  import OrderButton from './OrderButton.svelte';
  import { t } from './words';

  let { problem }: { problem: Schemas['Problem'] } = $props();
  const service = $derived(live.services.find(({ virtual }) => virtual && virtual.name === problem.values?.service));
  const spare = $derived(service && spareOf(service));
</script>

{#if service && spare && problem.level !== 'notice'}
  <OrderButton
    look="main"
    order={{ verb: 'enable', ip: spare.ip, service: service.key, server: spare.key }}
    label="{t.verbs.enable} {spare.ip}…"
  />
{/if}
