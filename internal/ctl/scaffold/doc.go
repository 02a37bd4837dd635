// Package scaffold writes the first supvisors.conf of a project, for supervisorctl init.
//
// Start reading at [Create]. It fills a draft from the Procfile, from the table in stacks.go and from the project's
// local files, and then renders the draft. It changes no file of the project, and runs none of its code.
package scaffold
