// Wraps the theme's search worker, so that it understands questions and identifiers. On its own, it takes each word as a
// prefix, even "a" and "I", doesn't find "retries" for "retry", and reads "--until-idle" as words to exclude.

// Words that people bring from elsewhere, and the manual's words for the same thing.
const SYNONYMS = {
  task: "job",
  queue: "board",
  enqueue: "post",
  server: "node",
  periodic: "schedule",
  recurring: "schedule",
  cron: "schedule",
  later: "delay",
  minutes: "delay",
  duplicate: "deduplication",
  dedupe: "deduplication",
  throttle: "rate",
  maximum: "limit",
  big: "size",
  large: "size",
  payload: "details",
  delete: "purge",
  gdpr: "erase",
  shutdown: "stop",
  enable: "turn",
  ssl: "tls",
  authentication: "token",
  password: "token",
  rotate: "replace",
  add: "adding",
  k8s: "kubernetes",
  docker: "container",
  ram: "memory",
  javascript: "typescript",
  golang: "go",
  saga: "compensation",
  prometheus: "monitoring",
  versioning: "changing",
  child: "children",
};

// The words of the query. The theme's listener comes second, and gets a placeholder, so that it parses no operators.
let words = [];
addEventListener("message", ({ data: message }) => {
  if (typeof message.data !== "string") return;
  const all = message.data.toLowerCase().replace(/\w+n['’]t\b|['’]\w{1,2}\b/g, "").match(/[a-z\d][\w-]*/g) ?? [];
  const telling = all.filter((word) => word === "why" || lunr.stopWordFilter(word));
  words = telling.length > 0 ? telling : all;
  message.data = "_";
});
importScripts("@THEME_WORKER@");

// `max_failures`, `--max-failures` and `maxFailures` are one term.
const joined = (word) => word.replace(/[-_]/g, "");
const parts = (word) => word.match(/[^-_]+/g) ?? [];
const stem = (word) => lunr.stemmer(new lunr.Token(joined(word))).toString();
// A key in -ing stands only for itself, since "versioning" is not "version".
const synonyms = new Map(Object.entries(SYNONYMS).map(([key, word]) => [key.endsWith("ing") ? key : stem(key), stem(word)]));

// An identifier is indexed whole and in parts.
lunr.trimmer = (token) =>
  [...new Set([joined(token.str), ...parts(token.str)])].filter(Boolean).map((text) => token.clone(() => text));
lunr.Pipeline.registerFunction(lunr.trimmer, "identifiers");

// The terms that stand for a word. An unknown word may be a compound, unfinished or misspelt.
function termsOf(word, index) {
  const term = stem(word);
  const like = (pattern) => index.tokenSet.intersect(pattern).toArray();
  const guesses = [
    [term, synonyms.get(word) ?? synonyms.get(term) ?? term],
    like(lunr.TokenSet.fromString(`${term}*`)),
    parts(word).map(stem),
    term.length > 4 ? like(lunr.TokenSet.fromFuzzyString(term, 1)) : [],
  ];
  return guesses.map((terms) => terms.filter((each) => each in index.invertedIndex)).find((terms) => terms.length > 0) ?? [];
}

// The theme would print an identifier once for each of its parts that matches.
function dropRepeatedPositions(matches) {
  const seen = new Set();
  const isNew = (key) => !seen.has(key) && seen.add(key);
  for (const fields of Object.values(matches)) {
    for (const name in fields) fields[name] = { position: fields[name].position.filter((at) => isNew(name + at)) };
  }
}

// The sections that have a word, and their scores. Of several terms for the word, the best one counts, and a rare one no
// more than the commonest: "task" says as little as "job".
function scoresOf(terms, index) {
  const count = Object.keys(index.fieldVectors).length / index.fields.length;
  const rarity = (term) => lunr.idf(index.invertedIndex[term], count);
  const lowest = Math.min(...terms.map(rarity));
  const scores = new Map();
  for (const term of terms) {
    const weight = lowest / rarity(term);
    for (const { ref, score } of find([term], index)) scores.set(ref, Math.max(scores.get(ref) ?? 0, score * weight));
  }
  return scores;
}

const find = (terms, index) => (terms.length > 0 ? index.query((query) => query.term(terms, { usePipeline: false })) : []);

lunr.Index.prototype.search = function () {
  const terms = words.map((word) => termsOf(word, this));
  const scores = terms.map((each) => scoresOf(each, this));
  const results = find(terms.flat(), this);
  for (const result of results) {
    const [page, anchor] = result.ref.split("#");
    // A section is also about what the top of its page says: "Restoring a cluster" is about backups.
    const found = scores.map((each) => Math.max(each.get(result.ref) ?? 0, 0.7 * (each.get(page) ?? 0))).filter(Boolean);
    result.score = found.reduce((sum, score) => sum + score, 0) * Math.sqrt(found.length);
    // The theme doubles the score of a page's top, which would hide the section with the answer.
    if (!anchor) result.score /= 2;
    dropRepeatedPositions(result.matchData.metadata);
  }
  return results;
};
