<!-- @component Opens an order's dialog. Viewers don't see it. -->
<script lang="ts">
  import { live } from '../lib/live.svelte';
  import { session } from '../lib/session.svelte';
  import { pending, type Order } from './order.svelte';
  import { t } from './words';

  let { order, look = '', label }: { order: Order; look?: string; label?: string } = $props();
</script>

{#if session.may('operate')}
  <button type="button" class="btn {look}" disabled={live.stale} onclick={() => (pending.order = { ...order })}>
    {label ?? `${t.verbs[order.verb]}…`}
  </button>
{/if}
