package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/rpc"
)

// configMethods returns the RPC methods that show and edit the program sections of the configuration files.
func configMethods(e *edit.Editor) []rpc.Method {
	version := rpc.Param{
		Name:     "version",
		Kind:     rpc.String,
		Optional: true,
		Doc:      "the version of the file, from ops.config_section; empty for a program without a section",
	}
	text := rpc.Param{
		Name:     "text",
		Kind:     rpc.String,
		Optional: true,
		Secret:   true,
		Doc:      "the whole section, with its header",
	}
	action := rpc.Param{
		Name:   "action",
		Kind:   rpc.String,
		Values: []string{string(edit.Write), string(edit.Remove), string(edit.Undo)},
		Doc:    "the kind of the change",
	}
	steps := rpc.Result{Kind: rpc.Array, Doc: "the processes that the update affected", Type: []edit.Step(nil)}
	apply := func(action edit.Action) handlerFunc {
		return func(ctx context.Context, a rpc.Args) (any, error) {
			c := edit.Change{Action: action, Program: a.String(0), Version: a.String(1)}
			if action == edit.Write {
				c.Text = a.String(2)
			}
			return e.Apply(ctx, c)
		}
	}
	return []rpc.Method{
		{
			Name:   "ops.config_files",
			Doc:    "List the configuration files and their programs.",
			Access: rpc.Read,
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the files, why the caller cannot add a program, and the changes that can be undone",
				Type: edit.Files{},
			},
			Fn: func(ctx context.Context, _ rpc.Args) (any, error) { return e.Files(ctx) },
		},
		{
			Name: "ops.config_section",
			Doc: "Return the section of a program as it is written in its file. " +
				"Only a caller that may edit it sees its secrets.",
			Access: rpc.Read,
			Params: []rpc.Param{param.Program},
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the text with file and line, its version, and why the caller cannot change it",
				Type: edit.Section{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) { return e.Section(ctx, a.String(0)) },
		},
		{
			Name:   "ops.config_check",
			Doc:    "Validate a change to a program and return its plan, without writing anything. It needs edit_programs.",
			Access: rpc.Admin,
			Params: []rpc.Param{param.Program, action, version, text},
			Result: rpc.Result{
				Kind: rpc.Struct,
				Doc:  "the section before and after, the findings of check, and the steps of plan",
				Type: edit.Preview{},
			},
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return e.Check(ctx, edit.Change{
					Program: a.String(0),
					Action:  edit.Action(a.String(1)),
					Version: a.String(2),
					Text:    a.String(3),
				})
			},
		},
		{
			Name:   "ops.config_write",
			Doc:    "Replace or add the section of a program, and update its group. It needs edit_programs.",
			Access: rpc.Admin,
			Params: []rpc.Param{param.Program, version, text},
			Result: steps,
			Fn:     apply(edit.Write),
		},
		{
			Name:   "ops.config_remove",
			Doc:    "Remove the section of a program, and update its group. It needs edit_programs.",
			Access: rpc.Admin,
			Params: []rpc.Param{param.Program, version},
			Result: steps,
			Fn:     apply(edit.Remove),
		},
		{
			Name:   "ops.config_undo",
			Doc:    "Undo the last change of a program, and update its group. It needs edit_programs.",
			Access: rpc.Admin,
			Params: []rpc.Param{param.Program, version},
			Result: steps,
			Fn:     apply(edit.Undo),
		},
	}
}
