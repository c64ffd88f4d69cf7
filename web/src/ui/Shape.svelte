<!-- @component A shape of health. Give it a label unless a word beside it says the same. -->
<script lang="ts">
  import type { Health } from '../lib/services';

  let { health, label }: { health: Health; label?: string } = $props();
</script>

<svg class="h {health}" role="img" aria-label={label} aria-hidden={!label}><use href="#{health}" /></svg>
