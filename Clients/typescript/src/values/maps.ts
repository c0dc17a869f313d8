/**
 * Deletes a key, and returns the map to go on with. In V8, each table that a map has outgrown keeps its entries and the next
 * table. Once one of them is old, all later entries outlive the young collections. A new map breaks that chain.
 */
export function without<Key, Value>(map: Map<Key, Value>, key: Key): Map<Key, Value> {
  map.delete(key);
  return map.size === 0 ? new Map() : map;
}
