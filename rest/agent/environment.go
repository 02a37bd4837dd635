package agent

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Environment returns the environment variables that attributes add to the processes of app. The attributes
// must be ordered from oldest to newest. UserInput attributes add their mappings, and other types add HZN_
// variables if inject is true. HostOnly attributes add nothing.
//
// A newer attribute overrides an older one. A user input that names the application overrides a user input for
// all applications, and both override an HZN_ variable.
func Environment(attributes []Attribute, app Application, inject bool) map[string]string {
	variables := map[string]string{}
	general := map[string]string{}
	special := map[string]string{}
	for i := range attributes {
		a := &attributes[i]
		applies, named := a.appliesTo(&app)
		switch {
		case !applies || a.HostOnly:
		case a.Type != UserInput:
			if inject {
				maps.Copy(variables, a.horizonVariables())
			}
		case named:
			maps.Copy(special, a.inputVariables())
		default:
			maps.Copy(general, a.inputVariables())
		}
	}
	maps.Copy(variables, general)
	maps.Copy(variables, special)
	return variables
}

// inputVariables converts the mappings of a UserInput attribute to environment variables.
func (a *Attribute) inputVariables() map[string]string {
	values := map[string]string{}
	for key, value := range a.Mappings {
		if text, ok := inputText(value); ok {
			values[key] = text
		}
	}
	return values
}

// inputText converts a JSON value to the value of an environment variable. It returns false if that is
// impossible.
func inputText(value any) (text string, ok bool) {
	switch v := value.(type) {
	case bool:
		text = strconv.FormatBool(v)
	case string:
		text = v
	case json.Number:
		text = v.String()
	case []any:
		text = joinStrings(v, " ")
	default:
		return "", false
	}
	return text, !strings.Contains(text, "\x00") // Environment variables cannot contain NUL bytes.
}

// joinStrings joins the strings in list and skips elements of other types.
func joinStrings(list []any, separator string) string {
	var texts []string
	for _, item := range list {
		if text, ok := item.(string); ok {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, separator)
}

// reservedPrefixes lists the prefixes of environment variables that the daemon sets, or that change which code
// a program loads.
var reservedPrefixes = []string{"SUPERVISOR_", "SUPVISORS_", "RESIN_", "BALENA_", "LD_"}

// checkInputs rejects mappings that have a reserved name, or a value that an environment variable cannot hold.
func (c *call) checkInputs(m Mappings) error {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		refused := key == "PATH" || slices.ContainsFunc(reservedPrefixes,
			func(start string) bool { return strings.HasPrefix(key, start) })
		if refused && !slices.Contains(c.cfg.InputNames, key) {
			return &BadInput{
				Input: mappingPath(key),
				Text:  "clients cannot set this variable unless input_names in [agent] lists it",
			}
		}
		if _, ok := inputText(m[key]); !ok {
			return &BadInput{
				Input: mappingPath(key),
				Text:  "the value must be true, false, a string, a number or a list of strings",
			}
		}
	}
	return nil
}

// horizonVariables returns the HZN_ environment variables that an attribute defines.
func (a *Attribute) horizonVariables() map[string]string {
	values := map[string]string{}
	set := func(name, key string, text func(any) (string, bool)) {
		if value, given := a.Mappings[key]; given {
			if t, ok := text(value); ok {
				values[name] = t
			}
		}
	}
	switch a.Type {
	case Location:
		set("HZN_LAT", "lat", decimalFormatter(6))
		set("HZN_LON", "lon", decimalFormatter(6))
		set("HZN_LOCATION_ACCURACY_KM", "location_accuracy_km", decimalFormatter(2))
		set("HZN_USE_GPS", "use_gps", inputText)
	case Architecture:
		set("HZN_ARCH", "architecture", inputText)
	case Compute:
		set("HZN_CPUS", "cpus", inputText)
		set("HZN_RAM", "ram", inputText)
	case HA:
		set("HZN_HA_PARTNERS", "partnerID", func(v any) (string, bool) {
			partners, ok := v.([]any)
			return joinStrings(partners, ","), ok
		})
	}
	return values
}

// decimalFormatter returns a function that formats a JSON number with the given number of decimals.
func decimalFormatter(decimals int) func(any) (string, bool) {
	return func(v any) (string, bool) {
		x, ok := asFloat(v)
		return strconv.FormatFloat(x, 'f', decimals, 64), ok
	}
}
