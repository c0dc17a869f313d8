import jobboard = require("jobboard");

export const library = jobboard;
