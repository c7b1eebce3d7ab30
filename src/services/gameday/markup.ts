/** Escapes text for HTML. Table names and item keys are untrusted input. */
export const escaped = (text: string): string =>
  text.replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
