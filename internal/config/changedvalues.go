package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// unset stands for an option or a variable that has no value.
const unset = "(none)"

// ChangedValues describes how the options of a process differ between two configurations of its group, in lines such as
// "startsecs: 1 -> 5". It masks secrets, and leaves out the options whose values have no short text.
func ChangedValues(old, new Group, name string) (lines []string) {
	before := old.program(name)
	after := new.program(name)
	if before == nil || after == nil {
		return nil
	}
	before.ignoreSideEffects(after)
	oldOptions := before.options(blankSection())
	newOptions := after.options(blankSection())
	changed := differingOptions(oldOptions, newOptions)
	for i, o := range oldOptions {
		if !slices.Contains(changed, o.name) {
			continue
		}
		oldValue := o.get().Interface()
		newValue := newOptions[i].get().Interface()
		if variables, ok := oldValue.([]process.EnvVar); ok {
			lines = append(lines, changedVariables(o.name, variables, newValue.([]process.EnvVar))...)
		} else if oldText, ok := formatValue(o.name, oldValue); ok {
			newText, _ := formatValue(o.name, newValue)
			lines = append(lines, o.name+": "+cmp.Or(oldText, unset)+" -> "+cmp.Or(newText, unset))
		}
	}
	slices.Sort(lines)
	return lines
}

// formatValue returns the value of an option without secrets, and whether it has a text that users would recognize.
func formatValue(option string, value any) (text string, ok bool) {
	if slices.Contains([]string{"user", "groups", "umask", "log_mode", "socket_mode", "cpu_max"}, option) {
		return "", false // The number is not what the file says.
	}
	switch v := value.(type) {
	case bool, int, int64, []int:
		return strings.Trim(fmt.Sprint(v), "[]"), true
	case []domain.Entry:
		return formatDomains(v), true
	case []string:
		return secret.RedactCommand(strings.Join(v, ",")), true
	case string, fmt.Stringer:
		return secret.RedactCommand(fmt.Sprint(v)), true
	}
	return "", false
}

// changedVariables names the variables that differ. Any of their values may be a secret, so all are masked.
func changedVariables(option string, old, new []process.EnvVar) (lines []string) {
	oldValues := valuesByName(old)
	newValues := valuesByName(new)
	all := maps.Clone(oldValues)
	maps.Copy(all, newValues)
	show := map[bool]string{true: secret.Mask, false: unset}
	for name := range all {
		oldValue, hadIt := oldValues[name]
		newValue, hasIt := newValues[name]
		if hadIt != hasIt || oldValue != newValue {
			lines = append(lines, fmt.Sprintf("%s %s: %s -> %s", option, name, show[hadIt], show[hasIt]))
		}
	}
	return lines
}

func valuesByName(variables []process.EnvVar) map[string]secret.String {
	values := map[string]secret.String{}
	for _, v := range variables {
		values[v.Name] = v.Value
	}
	return values
}
