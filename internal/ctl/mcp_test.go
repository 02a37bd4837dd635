package ctl

import (
	"testing"
)

// A new flag of a command becomes an argument of its tool, and needs an explanation.
func TestToolsExplainTheirArguments(t *testing.T) {
	for _, name := range commands.names(func(cmd *command) bool { return cmd.tool != tool{} }) {
		schema := commands.find(name).asTool().InputSchema
		for argument, property := range schema["properties"].(map[string]map[string]any) {
			if property["description"] == "" {
				t.Errorf("%s does not explain %s", name, argument)
			}
		}
	}
}
