/* Arrays that grow by one element at a time, and are released with free().
 *
 * Such an array has space up to the next power of two, so its length is all that has to be kept. It
 * begins as NULL; elements may be removed.
 */
#ifndef DROVER_COMMON_ARRAY_H
#define DROVER_COMMON_ARRAY_H

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* Makes space for array[n]. false: no memory, and the array is unchanged. */
#define ARRAY_GROW(array, n) array_grow(&(array), (n), sizeof *(array))

static inline bool array_grow(void *pointer, size_t n, size_t element_bytes)
{
	void *array;

	if (n & (n - 1))
		return true;
	memcpy(&array, pointer, sizeof array);
	/* cppcheck-suppress memleakOnRealloc ; *pointer still has the old array */
	if (!(array = realloc(array, (n ? 2 * n : 1) * element_bytes)))
		return false;
	memcpy(pointer, &array, sizeof array);
	return true;
}

#endif
