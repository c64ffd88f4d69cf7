#include "textflag.h"

#define SYS_clock_gettime 228
#define CLOCK_REALTIME 0

GLOBL shift<>(SB), NOPTR, $8

// func intercept(seconds *byte)
TEXT ·intercept(SB), NOSPLIT, $0-8
	MOVQ seconds+0(FP), AX
	MOVQ AX, shift<>(SB)
	LEAQ gettime<>(SB), AX
	MOVQ AX, runtime·vdsoClockgettimeSym(SB)
	RET

// gettime is called like a C function: DI is the clock, and SI points to a timespec.
TEXT gettime<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ $SYS_clock_gettime, AX
	SYSCALL
	CMPL DI, $CLOCK_REALTIME
	JNE  done
	MOVQ shift<>(SB), CX
	MOVQ (CX), CX
	ADDQ CX, (SI)

done:
	RET
