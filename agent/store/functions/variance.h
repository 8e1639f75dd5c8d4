/* VARIANCE, STD and their forms for samples, as aggregates and over windows. The function's user
 * data contains "std" for the root and "samp" for a sample.
 *
 * The result is never negative, and is 0 for equal values, whatever has left the window before.
 */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_VARIANCE_H
#define DROVER_AGENT_STORE_FUNCTIONS_VARIANCE_H

#include <sqlite3.h>

void variance_step(sqlite3_context *c, int n, sqlite3_value **values);
void variance_inverse(sqlite3_context *c, int n, sqlite3_value **values);
void variance_final(sqlite3_context *c);

#endif
