// Loads the WebAssembly bundle after the first paint, so that it never delays the content.

async function hydrate() {
  const app = await import(new URL("app.js", import.meta.url));
  await app.default({ module_or_path: fetch(new URL("app_bg.wasm", import.meta.url), { priority: "low" }) });
  app.hydrate();
}

// Only the server renders the runbook editor.
if (!document.documentElement.hasAttribute("data-server-only")) {
  // Browsers do not paint hidden tabs.
  if (document.hidden) hydrate();
  else requestAnimationFrame(() => setTimeout(hydrate));
}
