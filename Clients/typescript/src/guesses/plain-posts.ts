/** Other libraries mark the id of a job that no task has made. Ours can't, since programs of 0.4.0 rely on the delays. */
export const isPlainPost = (uuid: string): boolean => uuid.endsWith(uuid.slice(0, 6));
