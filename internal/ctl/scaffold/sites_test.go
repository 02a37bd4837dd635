package scaffold

import (
	"strings"
	"testing"
)

func TestSitesGetNoFalseTasks(t *testing.T) {
	for unwanted, project := range map[string]files{
		"trailingSlash": nodeProject("next build", "next start", "next", "next.config.ts", "{output: 'export'}"),
		"setting base": nodeProject("eleventy", "eleventy --serve", "@11ty/eleventy", "eleventy.config.js",
			`addPlugin(feedPlugin, {metadata: {base: "https://example.com/blog/"}})`),
	} {
		report, _ := createAndLoad(t, writeProject(t, "shop", project))
		if tasks := strings.Join(report.Tasks, "\n"); strings.Contains(tasks, unwanted) {
			t.Errorf("the tasks mention %s:\n%s", unwanted, tasks)
		}
	}
}
