<!-- @component A director, to the right of x and centred on y. -->
<script lang="ts">
  import { isMaster, type Director } from '../lib/directors';
  import { age, moment } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import { clip } from './geometry';
  import { t } from './words';

  let { director, x, y, width }: { director: Director; x: number; y: number; width: number } = $props();

  const router = $derived(director.routers.find(isMaster) ?? director.routers[0]);
  const failed = $derived(!!director.silentSince || router?.state === 'FAULT');
  const active = $derived(router ? isMaster(router) : director.self);
  const letters = $derived(Math.floor((width - 18) / 7.5));
  const detail = $derived.by(() => {
    if (director.silentSince) return t.since(moment(director.silentSince));
    if (router?.state === 'BACKUP' && director.inStep) return t.inStep;
    return router ? t.lasting(age(router.since, live.now)) : '';
  });
</script>

<g class="director" transform="translate({x} {y - 36})">
  <title>{director.name}</title>
  <rect class={['node', { by: !active }]} {width} height="72" rx="4" />
  <text class="b" x="12" y="23">
    {clip(director.name, letters)}
  </text>
  {#if failed}<use class="down" href="#down" x="11" y="31" width="12" height="12" />{/if}
  <text x={failed ? 28 : 12} y="42">{director.silentSince ? t.silent : (router?.state ?? t.director)}</text>
  <text class="q" x="12" y="60">{detail}</text>
</g>
