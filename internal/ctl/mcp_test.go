package ctl

import (
	"testing"
)

// TestToolsExplainTheirArguments checks that every argument of an MCP tool has a description. A new flag of a
// command becomes such an argument automatically.
func TestToolsExplainTheirArguments(t *testing.T) {
	for _, name := range commands.names(func(cmd *command) bool { return cmd.tool != toolSpec{} }) {
		schema := commands.find(name).asTool().InputSchema
		for argument, property := range schema["properties"].(map[string]map[string]any) {
			if property["description"] == "" {
				t.Errorf("%s does not explain %s", name, argument)
			}
		}
	}
}
