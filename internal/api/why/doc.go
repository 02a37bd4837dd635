// Package why implements ops.why, which explains the state of a process, a program, an app or a node. It combines the
// process manager, the cluster view, the history, the crash reports and the list of problems, and changes nothing.
//
// An [Explainer] collects the facts in an explanation, and only lines.go turns them into text. Start reading at
// explainWithProblems in why.go, which decides what a name stands for.
package why
