<script lang="ts"></script>

<main id="main"><h1>Access</h1></main>
