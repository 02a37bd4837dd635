#include "textflag.h"

// func clone(flags uintptr, first *call) (result uintptr)
TEXT ·clone(SB), NOSPLIT, $0-24
	MOVQ	flags+0(FP), DI
	MOVQ	first+8(FP), R12
	MOVQ	$0, SI
	MOVQ	$0, DX
	MOVQ	$0, R10
	MOVQ	$0, R8
	MOVQ	$56, AX // SYS_CLONE
	SYSCALL
	TESTQ	AX, AX
	JEQ	child
	MOVQ	AX, result+16(FP)
	RET
child:
	MOVQ	0(R12), AX
	MOVQ	8(R12), DI
	MOVQ	16(R12), SI
	MOVQ	24(R12), DX
	MOVQ	32(R12), R10
	SYSCALL
	MOVQ	AX, 40(R12)
	CMPQ	AX, $0xfffffffffffff001
	JCS	next // no error
	MOVQ	48(R12), BX
	TESTQ	BX, BX
	JEQ	next // the call may fail
	MOVQ	BX, R12
	JMP	child
next:
	ADDQ	$56, R12
	JMP	child
