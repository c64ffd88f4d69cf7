<script lang="ts"></script>

<main id="main"><h1>Service</h1></main>
