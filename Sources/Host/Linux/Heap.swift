import CLinux

/// Makes all threads allocate from one heap. Otherwise each would keep the most that it has ever needed, for a snapshot or a
/// large plan. Call it before there are threads.
package func shareOneHeap() { mallopt(M_ARENA_MAX, 1) }
