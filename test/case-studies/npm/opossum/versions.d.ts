/** Old versions ship no types. What the binding uses of them is unchanged. */
declare module 'opossum-4.2.0' {
  export { default } from 'opossum';
}
declare module 'opossum-4.2.1' {
  export { default } from 'opossum';
}
