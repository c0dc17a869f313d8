import { App, JobboardError, Wait } from "jobboard";

export const app = new App({ board: "billing" });

export class CardDeclined extends Error {}

/** The outside world, which a test replaces. */
export const services = {
  /** The provider charges only once for each key. */
  charge: async (customer: string, key: string) => console.log(`charged ${customer} (${key})`),
  mail: async (customer: string, text: string) => console.log(`to ${customer}: ${text}`),
};

/** Each round is one month. The signal `cancel` ends it. */
export const subscription = app.task("subscription", async ({ customer, month }: { customer: string; month: number }, run) => {
  const charge = () => services.charge(customer, `${run.job.uuid}:${month}`);
  try {
    // An outage of the provider is retried, but a declined card is not.
    await run.step("charge", charge, { retryIf: (error) => !(error instanceof CardDeclined) });
  } catch (error) {
    if (!(error instanceof JobboardError && error.details.type === "CardDeclined")) throw error;
    await run.step("remind", () => services.mail(customer, "Please check your card."));
    await run.sleep("grace", "3d");
    await run.step("charge again", charge, { attempts: 3, backoff: "1d" });
  }
  const { index } = await run.first("month", Wait.sleep("30d"), Wait.signal("cancel"));
  if (index === 0) await run.continueWith({ customer, month: month + 1 });
  await run.step("farewell", () => services.mail(customer, "Sorry to see you go."));
  return month;
});
