<!-- @component Takes the place of rows that are out of sight. -->
<script lang="ts">
  let { height }: { height: number } = $props();
</script>

<tr aria-hidden="true" {@attach (row) => void (row.style.height = `${height}px`)}></tr>
