export default {
  compilerOptions: {
    runes: true,
    // Class names depend on the styles alone, so every checkout builds the same files.
    cssHash: ({ hash, css }) => `s-${hash(css)}`,
  },
};
