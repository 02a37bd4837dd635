package deploy

import (
	"strings"
	"testing"
)

func TestDescribeMissingTool(t *testing.T) {
	for line, tool := range map[string]string{
		"sh: 1: npm: not found":                                        "npm",
		"sh: 1: exec: bundle: not found":                               "bundle",
		"sh: exec: line 0: uv: not found":                              "uv",
		"/bin/sh: php: command not found":                              "php",
		"./build: line 3: g++: command not found":                      "g++",
		"serve.sh: line 6: /usr/sbin/nginx: No such file or directory": "/usr/sbin/nginx",
		"/usr/bin/env: ‘node’: No such file or directory":              "node",
		"sh: 1: exec: ./server: not found":                             "",
		"serve.sh: line 2: input.txt: No such file or directory":       "",
		"sh: 1: yarn: Permission denied":                               "yarn",
		"publish: user: not found":                                     "",
	} {
		got := describeMissingTool("n2", []string{line, "the build failed"})
		if tool == "" && got != "" || tool != "" && !strings.Contains(got, "n2 cannot find "+tool+":") {
			t.Errorf("%q gives %q, want the tool %q", line, got, tool)
		}
	}
}
