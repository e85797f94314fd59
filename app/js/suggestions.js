// Offers the names of the cluster in the fields of a silence. Without them, the fields still work.
import { BASE, element, getList } from "./dom.js";

/**
 * The names for each field, given the namespace that the form has.
 * @type {Record<string, (namespace: string) => Promise<{ name: string }[]>>}
 */
const SOURCES = {
  namespace: () => getList("namespaces"),
  workload: (namespace) => getList(`workloads?${new URLSearchParams({ namespace, sort: "health", pageSize: "100" })}`),
  node: async () => (await (await fetch(`${BASE}api/v1/overview`)).json()).spec.nodes,
  cause: async (namespace) => {
    /** @type {{ cause: string }[]} */
    const incidents = await getList(`incidents?${new URLSearchParams({ namespace, pageSize: "100" })}`);
    return incidents.map(({ cause }) => ({ name: cause }));
  },
};

addEventListener("focusin", async ({ target }) => {
  if (!(target instanceof HTMLInputElement) || !target.closest("[data-suggest]")) return;
  const namespace = target.form && new FormData(target.form).get("namespace");
  const found = await SOURCES[target.name]?.(String(namespace ?? "").trim()).catch(() => undefined);
  if (!found) return;
  const id = `suggested-${target.name}`;
  const list = document.getElementById(id) ?? element(`<datalist id="${id}"></datalist>`);
  if (!list) return;
  list.replaceChildren(...[...new Set(found.map(({ name }) => name))].filter(Boolean).map((name) => new Option("", name)));
  document.body.append(list);
  target.setAttribute("list", id);
});
