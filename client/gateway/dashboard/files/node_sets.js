// Sets of nodes, as the pages show them.

// Writes ids as the command line does: "0-2,5".
export function ranges(ids) {
  const runs = [];
  for (const id of [...ids].sort((a, b) => a - b)) {
    if (runs.at(-1)?.last === id - 1) runs.at(-1).last = id;
    else runs.push({ first: id, last: id });
  }
  return runs.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(",");
}

// "node 3" or "nodes 0-2,5".
export function nodesText(ids) {
  return `${ids.length === 1 ? "node" : "nodes"} ${ranges(ids)}`;
}

// Pairs of a zone and its nodes, in the order of the zones' names.
export function byZone(nodes) {
  return [...Map.groupBy(nodes, (node) => node.zone)]
    .sort(([a], [b]) => a.localeCompare(b, "en", { numeric: true }));
}
