"""Reads the SQL statements of the scripts in MariaDB's test suite (Debian's mariadb-test-data)."""
import re

# The scripts on SQL itself. The others test the server's administration, engines and clients.
SUBJECTS = re.compile(
    r'(alias|alter_table|ansi|auto_increment|bigint|binary|bool|brackets|case|cast|'
    r'check_constraint|compare|constraints|count_distinct|create|create_select|cte_\w+|'
    r'ctype_(utf8mb4|collate|latin1)|date_formats|default|delete|derived(_view|_opt)?|'
    r'distinct|empty_table|except\w*|foreign_key|fulltext\w*|func_\w+|gis|group_by\w*|'
    r'group_min_max|having|insert(_select|_update)?|intersect\w*|join(_nested|_outer|_crash)?|'
    r'key(_diff|_primary)?|limit|multi_update|negation_elimination|null(_key)?|odbc|olap|'
    r'order_by|overflow|precedence\w*|ps|range|replace|round|row|select(_found)?|sp(-vars|'
    r'-bugs)?|strict|subselect(_nulls|_sj|_extra)?|sum_distinct|table_elim|table_value_constr|'
    r'temp_table|temporal_literal|trigger|truncate|type_\w+|union|update|user_var|varbinary|'
    r'view(_alias)?|win(_\w+)?)\d?')
# More such scripts. Their results are only counted, and no fix comes from them, so they show what an
# unknown application meets.
HELD_OUT = re.compile(
    r'\w+_cond_pushdown|(adddate|datetime|in_datetime|str_to_datetime|temporal_scale|'
    r'update_ignore)_\d+|bulk_replace|comments|desc_index_range|endspace|errors|'
    r'greedy_optimizer|implicit_char_to_num_conversion|index_intersect|innodb_(ext_key|group|'
    r'utf8)|invisible_field|item_types|join_cache|keywords|last_value|long_unique|metadata|'
    r'opt_tvc|parser|prepare|range_vs_index_merge|rename|selectivity|set_operation|'
    r'signal(_sqlmode)?|single_delete_update|sp-(condition-handler|cursor|dynamic|error|expr|'
    r'inout|prelocking)|sql_mode|strings|subquery_merge|subselect_(cache|exists2in|mat|'
    r'partial_match|sj_mat)|timezone2|trigger_null|unique|warnings')
WANTED = re.compile(
    r'\(|(select|with|values|do|insert|replace|update|delete|truncate|set|call|prepare|'
    r'execute|deallocate)\b|(create|alter|drop|rename)\s+(or\s+replace\s+|temporary\s+|'
    r'unique\s+|fulltext\s+|algorithm\s*=\s*\w+\s+)*(tables?|view|index|trigger|function|'
    r'procedure)\b', re.I)
# What leaves the session's database, waits, or is about the server and not the data. The references have
# no named time zones, and MySQL does not survive the deeply nested HEX or OPTIMIZE PARTITION in a procedure.
UNWANTED = re.compile(
    r'\b(global|password|outfile|dumpfile|load_file|soname|directory|federated|sleep|'
    r'benchmark|get_lock|\w+_pos_wait|mysql\s*\.|information_schema|performance_schema|rand|'
    r'uuid\w*|sysdate|connection_id|version|\w*user\s*\(|current_user|kill|shutdown|explain|'
    r'show|autocommit|lock\s+tables?|debug\w*)|\b(repair|optimize|convert_tz)\b|(hex\(){9}|'
    r'timestamp\s*=\s*-|^set\s.*(optimizer|_size|join_cache|storage_engine|histogram|'
    r'stat_tables)|^select\b.*@@', re.I | re.S)
TOKEN = r"""'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|`[^`]*`|#[^\n]*|/\*.*?\*/|"""
# Comments, mysqltest's commands of one line, and its blocks, whose statements need its variables.
SKIPPED = re.compile(r'\s+|(--\s*)?(perl|write_file|append_file)\b.*?\nEOF|(?!--\s*delimiter)(#|--)[^\n]*|'
                     r'(if|while)\s*\([^{]*\{.*?\n\s*\}|\}', re.I | re.S)
DELIMITER = re.compile(r'--\s*delimiter\s+(\S+)', re.I)


def split(text):
    at, delimiter = 0, ';'
    while at < len(text):
        if found := SKIPPED.match(text, at):
            at = found.end()
        elif found := DELIMITER.match(text, at):
            at, delimiter = found.end(), found[1]
        else:
            tokens = re.compile(TOKEN + re.escape(delimiter) + r'|\Z', re.S).finditer(text, at)
            end = next(token for token in tokens if token[0] in (delimiter, ''))
            statement, at = text[at:end.start()].strip(), end.end()
            if found := re.fullmatch(r'delimiter\s*(\S*)', statement, re.I):
                delimiter = found[1] or ';'
            else:
                yield statement


def statements(path):
    """Bytes that are not UTF-8 become question marks. Defaults are replaced, because the servers' differ,
    and a table that could not be created does not make a DROP keep the others."""
    for sql in split(path.read_text(encoding='utf-8', errors='replace').replace('\ufffd', '?')):
        if WANTED.match(sql) and not UNWANTED.search(sql):
            sql = re.sub(r'(?i)(sql_mode\s*=\s*)default', r"\1'STRICT_TRANS_TABLES'", sql)
            sql = re.sub(r'(?i)^drop\s+(tables?|view)\s+(?!\s|if\b)', r'DROP \1 IF EXISTS ', sql)
            yield re.sub(r'(?i)(timestamp\s*=\s*)(default|0\b)', r'\g<1>1700000000', sql)
