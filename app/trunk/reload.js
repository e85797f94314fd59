// Reloads the page after each build of `make dev`. Trunk adds no script to the pages of its proxy.
// Only the dev bundle has this file.
if (location.pathname.split("/")[1] === "trunk") {
  const builds = new WebSocket(`ws://${location.host}/.well-known/trunk/ws`);
  builds.addEventListener("message", ({ data }) => {
    if (JSON.parse(data).type === "reload") location.reload();
    else console.error("The build has failed: see the output of make dev.");
  });
}
