#include "CConsole.h"

// Part of C since 2023.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char actions_js[] = {
#embed "Files/actions.js"
};
static const unsigned char app_css[] = {
#embed "Files/app.css"
};
static const unsigned char app_js[] = {
#embed "Files/app.js"
};
static const unsigned char axis_js[] = {
#embed "Files/axis.js"
};
static const unsigned char charts_js[] = {
#embed "Files/charts.js"
};
static const unsigned char cluster_js[] = {
#embed "Files/cluster.js"
};
static const unsigned char data_js[] = {
#embed "Files/data.js"
};
static const unsigned char events_js[] = {
#embed "Files/events.js"
};
static const unsigned char family_js[] = {
#embed "Files/family.js"
};
static const unsigned char format_js[] = {
#embed "Files/format.js"
};
static const unsigned char groups_js[] = {
#embed "Files/groups.js"
};
static const unsigned char hook_js[] = {
#embed "Files/hook.js"
};
static const unsigned char index_html[] = {
#embed "Files/index.html"
};
static const unsigned char job_js[] = {
#embed "Files/job.js"
};
static const unsigned char jobs_js[] = {
#embed "Files/jobs.js"
};
static const unsigned char live_js[] = {
#embed "Files/live.js"
};
static const unsigned char output_js[] = {
#embed "Files/output.js"
};
static const unsigned char overview_js[] = {
#embed "Files/overview.js"
};
static const unsigned char preact_10_27_2_htm_3_1_1_min_js[] = {
#embed "Files/preact-10.27.2-htm-3.1.1.min.js"
};
static const unsigned char related_js[] = {
#embed "Files/related.js"
};
static const unsigned char relatives_js[] = {
#embed "Files/relatives.js"
};
static const unsigned char schedules_js[] = {
#embed "Files/schedules.js"
};
static const unsigned char search_js[] = {
#embed "Files/search.js"
};
static const unsigned char states_js[] = {
#embed "Files/states.js"
};
static const unsigned char steps_js[] = {
#embed "Files/steps.js"
};
static const unsigned char ui_js[] = {
#embed "Files/ui.js"
};
static const unsigned char warnings_js[] = {
#embed "Files/warnings.js"
};
static const unsigned char workflow_js[] = {
#embed "Files/workflow.js"
};
static const unsigned char workers_js[] = {
#embed "Files/workers.js"
};

static const struct jobboard_console_file files[] = {
    {"actions.js", actions_js, sizeof actions_js},
    {"app.css", app_css, sizeof app_css},
    {"app.js", app_js, sizeof app_js},
    {"axis.js", axis_js, sizeof axis_js},
    {"charts.js", charts_js, sizeof charts_js},
    {"cluster.js", cluster_js, sizeof cluster_js},
    {"data.js", data_js, sizeof data_js},
    {"events.js", events_js, sizeof events_js},
    {"family.js", family_js, sizeof family_js},
    {"format.js", format_js, sizeof format_js},
    {"groups.js", groups_js, sizeof groups_js},
    {"hook.js", hook_js, sizeof hook_js},
    {"index.html", index_html, sizeof index_html},
    {"job.js", job_js, sizeof job_js},
    {"jobs.js", jobs_js, sizeof jobs_js},
    {"live.js", live_js, sizeof live_js},
    {"output.js", output_js, sizeof output_js},
    {"overview.js", overview_js, sizeof overview_js},
    {"preact-10.27.2-htm-3.1.1.min.js", preact_10_27_2_htm_3_1_1_min_js, sizeof preact_10_27_2_htm_3_1_1_min_js},
    {"related.js", related_js, sizeof related_js},
    {"relatives.js", relatives_js, sizeof relatives_js},
    {"schedules.js", schedules_js, sizeof schedules_js},
    {"search.js", search_js, sizeof search_js},
    {"states.js", states_js, sizeof states_js},
    {"steps.js", steps_js, sizeof steps_js},
    {"ui.js", ui_js, sizeof ui_js},
    {"warnings.js", warnings_js, sizeof warnings_js},
    {"workflow.js", workflow_js, sizeof workflow_js},
    {"workers.js", workers_js, sizeof workers_js},
};

const struct jobboard_console_file *jobboard_console_files(size_t *count) {
    *count = sizeof files / sizeof files[0];
    return files;
}
