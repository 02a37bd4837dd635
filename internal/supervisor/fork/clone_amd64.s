#include "textflag.h"

// func clone(number, flags, size uintptr, living *uint32, first *call) (result uintptr)
TEXT ·clone(SB), NOSPLIT, $0-48
	MOVQ	flags+8(FP), DI
	MOVQ	living+24(FP), R10
	MOVQ	first+32(FP), R12
	MOVQ	size+16(FP), SI
	MOVQ	$0, DX
	MOVQ	$0, R8
	MOVQ	number+0(FP), AX
	SYSCALL
	TESTQ	AX, AX
	JEQ	child
	MOVQ	AX, result+40(FP)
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
	JEQ	next // a harmless one
	MOVQ	BX, R12
	JMP	child
next:
	ADDQ	$56, R12
	JMP	child
