export const key = `lock:${import.meta.url.split('/').at(-1)}`;
