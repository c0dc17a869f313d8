// A chat is a series of jobs, and the page shows their output, one job after another.

const [chat, unread, form, input] = ['#chat', '#unread', 'form', 'input'].map((selector) => document.querySelector(selector));
/** It outlasts a reload. `messages` are those that the server may not have yet. */
const session = JSON.parse(sessionStorage.getItem('chat')) ?? { id: crypto.randomUUID(), jobs: [], messages: [] };
const save = () => sessionStorage.setItem('chat', JSON.stringify(session));
const pause = () => new Promise((resolve) => setTimeout(resolve, 1000));
/** The first entry of each paragraph. */
const entryOf = new WeakMap();

/** Text is only ever set as text, so neither the user nor the model can add markup. */
function add(place, className, textContent, id = '') {
  return place.appendChild(Object.assign(document.createElement('p'), { className, textContent, id }));
}

/** Repeats the request until it has an answer, which the server makes safe. Null if it is refused. */
async function post(path, body) {
  const request = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  for (;; await pause()) {
    try {
      const response = await fetch(`chats/${session.id}/${path}`, request);
      if (response.status < 500) return response.ok ? await response.json() : null;
    } catch { /* The server is down. */ }
  }
}

function addButtons(question, job, turn) {
  for (const [textContent, approved] of [['Approve', true], ['Decline', false]]) {
    const button = question.appendChild(Object.assign(document.createElement('button'), { textContent }));
    button.onclick = async () => {
      for (const one of question.children) one.disabled = true;
      if (await post(`jobs/${job}/decisions`, { turn, approved }) === null) question.append(' It is too late for that.');
    };
  }
}

function showValue(place, job, entry) {
  const { topic, step, value } = entry;
  const last = place.lastElementChild;
  if (topic === 'token' && entryOf.get(last)?.step === step) return last.append(value);
  const paragraph = add(place, topic, topic === 'token' ? value : topic === 'question' ? `Send the mail “${value.text}”?` : value.text);
  entryOf.set(paragraph, entry);
  if (topic === 'message') document.getElementById(value.id)?.remove();
  if (topic === 'question') addButtons(paragraph, job, value.turn);
  if (topic === 'outcome') for (const button of place.querySelectorAll('button')) button.remove();
}

/** An attempt has failed, and the next one emits these values again. */
function removeVoid(place, { topic, step, void_from: from }) {
  for (const paragraph of [...place.children]) {
    const first = entryOf.get(paragraph);
    if (first?.topic === topic && first.step === step && first.position >= from) paragraph.remove();
  }
}

/** Shows a job's output from its start. Gives the last entry, or null if the server refuses. */
function follow(job, place) {
  const source = new EventSource(`chats/${session.id}/jobs/${job}/output`);
  place.replaceChildren();
  return new Promise((resolve) => {
    // After a lost connection, the browser goes on from the last entry by itself.
    source.onerror = () => source.readyState === EventSource.CLOSED && resolve(null);
    source.onmessage = ({ data }) => {
      const entry = JSON.parse(data);
      if (entry.kind === 'value') showValue(place, job, entry);
      if (entry.kind === 'void') removeVoid(place, entry);
      if (entry.kind === 'dropped') add(place, 'notice', 'Some of the chat is no longer kept.');
      if (entry.kind === 'end') resolve(entry);
      scrollTo(0, document.body.scrollHeight);
    };
  }).finally(() => source.close());
}

/** `EventSource` doesn't tell a job that was deleted from a server that is in trouble. */
async function isGone(job) {
  const response = await fetch(`chats/${session.id}/jobs/${job}/output`).catch(() => null);
  response?.body.cancel();
  return response?.status === 404;
}

let endedJobs = 0;

async function followJobs() {
  for (; endedJobs < session.jobs.length; endedJobs += 1) {
    const job = session.jobs[endedJobs], place = chat.appendChild(document.createElement('section'));
    let end;
    while (!(end = await follow(job, place)) && !await isGone(job)) await pause();
    add(place, 'notice', { COMPLETE: 'The chat has ended.', TRASHED: 'The agent has failed.' }[end?.state] ?? 'This part was deleted.');
    // The successor has the messages that came too late for this job.
    if (end?.successor && !session.jobs.includes(end.successor)) session.jobs.splice(endedJobs + 1, 0, end.successor);
  }
}

/** One at a time, so that they keep their order. */
async function sendMessages() {
  while (session.messages.length) {
    const job = await post('messages', session.messages[0]);
    const { id } = session.messages.shift();
    if (!job) document.getElementById(id)?.append(' (not sent)');
    else if (!session.jobs.includes(job)) session.jobs.push(job);
    save();
    following = following.then(followJobs);
  }
}

let following = followJobs(), sending = sendMessages();

form.onsubmit = (event) => {
  event.preventDefault();
  const message = { id: crypto.randomUUID(), text: input.value };
  form.reset();
  // It moves into the chat when the job takes it.
  add(unread, 'message', message.text, message.id);
  session.messages.push(message);
  save();
  sending = sending.then(sendMessages);
};
