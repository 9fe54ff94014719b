// Embeds the dashboard's page. The compiler lists these files as dependencies, so a change to one
// rebuilds the binary.
#include "dashboard_page.h"

#include <string.h>

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char index_html[] = {
#embed "Page/index.html"
};
static const unsigned char style_css[] = {
#embed "Page/style.css"
};
static const unsigned char icon_svg[] = {
#embed "Page/icon.svg"
};
static const unsigned char main_js[] = {
#embed "Page/main.js"
};
static const unsigned char api_js[] = {
#embed "Page/api.js"
};
static const unsigned char cluster_js[] = {
#embed "Page/cluster.js"
};
static const unsigned char dom_js[] = {
#embed "Page/dom.js"
};
static const unsigned char pods_js[] = {
#embed "Page/pods.js"
};
static const unsigned char status_js[] = {
#embed "Page/status.js"
};
static const unsigned char nodes_js[] = {
#embed "Page/nodes.js"
};
static const unsigned char outages_js[] = {
#embed "Page/outages.js"
};
static const unsigned char timeline_js[] = {
#embed "Page/timeline.js"
};
static const unsigned char details_js[] = {
#embed "Page/details.js"
};
static const unsigned char names_js[] = {
#embed "Page/names.js"
};
static const unsigned char forecast_js[] = {
#embed "Page/forecast.js"
};
static const unsigned char backups_js[] = {
#embed "Page/backups.js"
};
static const unsigned char problems_js[] = {
#embed "Page/problems.js"
};

static const struct {
    const char *name;
    const unsigned char *bytes;
    size_t count;
} files[] = {
    {"index.html", index_html, sizeof index_html},
    {"style.css", style_css, sizeof style_css},
    {"icon.svg", icon_svg, sizeof icon_svg},
    {"main.js", main_js, sizeof main_js},
    {"api.js", api_js, sizeof api_js},
    {"cluster.js", cluster_js, sizeof cluster_js},
    {"dom.js", dom_js, sizeof dom_js},
    {"pods.js", pods_js, sizeof pods_js},
    {"status.js", status_js, sizeof status_js},
    {"nodes.js", nodes_js, sizeof nodes_js},
    {"outages.js", outages_js, sizeof outages_js},
    {"timeline.js", timeline_js, sizeof timeline_js},
    {"details.js", details_js, sizeof details_js},
    {"names.js", names_js, sizeof names_js},
    {"forecast.js", forecast_js, sizeof forecast_js},
    {"backups.js", backups_js, sizeof backups_js},
    {"problems.js", problems_js, sizeof problems_js},
};

const unsigned char *dashboard_page_file(const char *name, size_t *count) {
    for (size_t index = 0; index < sizeof files / sizeof files[0]; index++) {
        if (strcmp(files[index].name, name) == 0) {
            *count = files[index].count;
            return files[index].bytes;
        }
    }
    return NULL;
}
