package param

import "github.com/supvisors/supvisors/rpc"

// These parameters are shared by several RPC methods.
var (
	Application = rpc.Param{Name: "application_name", Kind: rpc.String, Doc: "name of the application"}
	Program     = rpc.Param{Name: "program_name", Kind: rpc.String, Doc: "name of the program section"}
	Namespec    = rpc.Param{Name: "namespec", Kind: rpc.String, Doc: "name, group:name or group:*"}
	ExtraArgs   = rpc.Param{
		Name:     "extra_args",
		Kind:     rpc.String,
		Secret:   true,
		Optional: true,
		Default:  "",
		Doc:      "arguments added to the command line",
	}
	Wait = rpc.Param{
		Name:     "wait",
		Kind:     rpc.Boolean,
		Optional: true,
		Default:  true,
		Doc:      "whether to wait until the action has finished",
	}
	ForceSpare = rpc.Param{Name: "force", Kind: rpc.Boolean, Doc: "continue even if a spare or a front page fails"}
	Soak       = rpc.Param{Name: "soak", Kind: rpc.Int, Doc: "seconds that each restarted replica must run before the next stops"}
)

// AlwaysTrue is the result of a method that reports only its success.
var AlwaysTrue = rpc.Result{Kind: rpc.Boolean, Doc: "always true unless error", Type: false}

// Options declares an optional struct parameter named options. Its members correspond to the long flags of
// the supervisorctl command.
func Options(members ...rpc.Param) []rpc.Param {
	return []rpc.Param{{
		Name:     "options",
		Kind:     rpc.Struct,
		Optional: true,
		Members:  members,
		Doc:      "the options, by name",
	}}
}

// Option returns a member of the options struct, which must be the first argument of the call.
func Option[T any](a rpc.Args, name string) T {
	value, _ := a.Struct(0).Get(name)
	return value.(T)
}

// OptionTexts returns an array in the options of a call. An element that is not a string becomes "", which is not a
// valid name.
func OptionTexts(a rpc.Args, name string) (texts []string) {
	for _, value := range Option[[]any](a, name) {
		texts = append(texts, Text(value))
	}
	return texts
}

// Text returns v if it is a string, and "" otherwise.
func Text(v any) string {
	text, _ := v.(string)
	return text
}

// Alias returns a copy of a method under the name that it had in older versions of Supervisor.
func Alias(name string, method rpc.Method) rpc.Method {
	method.Doc = "The same as " + method.Name + ", for old clients."
	method.AliasOf = method.Name
	method.Name = name
	return method
}
