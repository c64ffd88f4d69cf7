<script lang="ts"></script>

<main id="main"><h1>Failover</h1></main>
