import running from './running.mjs';

function loop() {
  for (;;);
}

const Release = () => new Promise(() => setTimeout(loop));

export default { ...running, deterministic: false, actions: { ...running.actions, Release } };
