/** Reads, in the browser, a value that `JsonData` or `pageShell` embedded. */
export function readPageData<T>(id: string): T {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`the page has no data named ${id}`);
  return JSON.parse(element.textContent) as T;
}
