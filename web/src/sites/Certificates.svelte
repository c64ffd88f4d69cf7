<!-- @component The certificates that expire first. -->
<script lang="ts">
  import { date } from '../lib/format';
  import type { OwnSchemas } from '../lib/proxies.svelte';
  import { t } from './words';

  type Certificate = OwnSchemas['CertsStatus'];
  let { certificates, now }: { certificates: Certificate[]; now: number } = $props();

  const end = ({ not_after }: Certificate) => (not_after ? Date.parse(not_after) : 0);
  const first = $derived([...certificates].sort((a, b) => end(a) - end(b)).slice(0, 10));
</script>

<section>
  <div class="head"><h2>{t.certificates} <small>{certificates.length}</small></h2></div>
  <table class="fixed">
    <thead><tr><th>{t.names}</th><th class="n w-160">{t.expires}</th></tr></thead>
    <tbody>
      {#each first as certificate, i (i)}
        {const days = $derived(Math.floor((end(certificate) - now) / 86_400_000))}
        <tr>
          <td class="wrap">{certificate.names?.join(', ')}</td>
          <td class={['n', { bad: days < 0 }]}>
            {end(certificate) ? `${date(end(certificate))}, ${t.days(days)}` : t.notIssued}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
</section>
