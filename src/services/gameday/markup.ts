/** Escapes text for HTML. Table names and item keys are untrusted input. */
export const escapeHtml = (text: string): string =>
  text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
