#include "console/testing/load/datagen/words.h"

/* Words are stored in arrays of a fixed size with their length, which makes copying faster. */
#define W(text)                        \
	{                              \
		sizeof(text) - 1, text \
	}

static const struct word first_name[] = {
	W("Anna"),   W("Ben"),	  W("Clara"), W("David"), W("Elena"),  W("Felix"), W("Grace"),
	W("Hugo"),   W("Ines"),	  W("Jonas"), W("Karin"), W("Leo"),    W("Maria"), W("Noah"),
	W("Olivia"), W("Paul"),	  W("Quinn"), W("Rosa"),  W("Samuel"), W("Tara"),  W("Uma"),
	W("Victor"), W("Wanda"),  W("Yusuf"), W("Zoe"),	  W("Aisha"),  W("Bruno"), W("Chen"),
	W("Diego"),  W("Emma"),	  W("Farid"), W("Greta"), W("Hana"),   W("Ivan"),  W("Julia"),
	W("Kofi"),   W("Lena"),	  W("Mateo"), W("Nina"),  W("Omar"),   W("Priya"), W("Ravi"),
	W("Sofia"),  W("Tomas"),  W("Vera"),  W("Wei"),	  W("Xenia"),  W("Yara"),  W("Adam"),
	W("Bianca"), W("Carlos"), W("Dora"),  W("Erik"),  W("Fatima"), W("Georg"), W("Helen"),
	W("Igor"),   W("Jana"),	  W("Kenji"), W("Laura"), W("Marco"),  W("Nadia"), W("Oscar"),
	W("Petra"),
};

static const struct word first_login[] = {
	W("anna"),   W("ben"),	  W("clara"), W("david"), W("elena"),  W("felix"), W("grace"),
	W("hugo"),   W("ines"),	  W("jonas"), W("karin"), W("leo"),    W("maria"), W("noah"),
	W("olivia"), W("paul"),	  W("quinn"), W("rosa"),  W("samuel"), W("tara"),  W("uma"),
	W("victor"), W("wanda"),  W("yusuf"), W("zoe"),	  W("aisha"),  W("bruno"), W("chen"),
	W("diego"),  W("emma"),	  W("farid"), W("greta"), W("hana"),   W("ivan"),  W("julia"),
	W("kofi"),   W("lena"),	  W("mateo"), W("nina"),  W("omar"),   W("priya"), W("ravi"),
	W("sofia"),  W("tomas"),  W("vera"),  W("wei"),	  W("xenia"),  W("yara"),  W("adam"),
	W("bianca"), W("carlos"), W("dora"),  W("erik"),  W("fatima"), W("georg"), W("helen"),
	W("igor"),   W("jana"),	  W("kenji"), W("laura"), W("marco"),  W("nadia"), W("oscar"),
	W("petra"),
};

static const struct word last_name[] = {
	W("Keller"),	W("Smith"),    W("Garcia"),   W("Novak"),	 W("Silva"),
	W("Rossi"),	W("Tanaka"),   W("Kumar"),    W("Schmidt"),	 W("Johnson"),
	W("Brown"),	W("Martin"),   W("Dubois"),   W("Jensen"),	 W("Nielsen"),
	W("Kowalski"),	W("Ivanova"),  W("Petrov"),   W("Haddad"),	 W("Cohen"),
	W("Okafor"),	W("Mensah"),   W("Nguyen"),   W("Tran"),	 W("Wang"),
	W("Li"),	W("Zhang"),    W("Kim"),      W("Park"),	 W("Sato"),
	W("Suzuki"),	W("Patel"),    W("Singh"),    W("Khan"),	 W("Ali"),
	W("Hassan"),	W("Yilmaz"),   W("Demir"),    W("Papadopoulos"), W("Horvat"),
	W("Nagy"),	W("Popescu"),  W("Costa"),    W("Santos"),	 W("Pereira"),
	W("Fernandez"), W("Lopez"),    W("Torres"),   W("Ramirez"),	 W("Murphy"),
	W("Kelly"),	W("Walsh"),    W("Campbell"), W("Stewart"),	 W("Wilson"),
	W("Taylor"),	W("Anderson"), W("Berg"),     W("Lindgren"),	 W("Virtanen"),
	W("Fischer"),	W("Weber"),    W("Wagner"),   W("Becker"),	 W("Hoffmann"),
	W("Jansen"),	W("Visser"),   W("Peeters"),  W("Moreau"),	 W("Laurent"),
	W("Bianchi"),	W("Ricci"),    W("Romano"),   W("Marino"),	 W("Greco"),
	W("Conti"),	W("Baker"),    W("Cooper"),   W("Carter"),	 W("Turner"),
	W("Parker"),	W("Evans"),    W("Edwards"),  W("Collins"),	 W("Morris"),
	W("Rogers"),	W("Reed"),     W("Cook"),     W("Morgan"),	 W("Bell"),
	W("Bailey"),	W("Rivera"),   W("Ward"),     W("Cox"),		 W("Gray"),
	W("James"),	W("Watson"),   W("Brooks"),   W("Price"),	 W("Bennett"),
	W("Wood"),	W("Barnes"),   W("Ross"),     W("Henderson"),	 W("Coleman"),
	W("Jenkins"),	W("Perry"),    W("Powell"),   W("Long"),	 W("Hughes"),
	W("Flores"),	W("Foster"),   W("Gomez"),    W("Diaz"),	 W("Reyes"),
	W("Cruz"),	W("Ortiz"),    W("Morales"),  W("Mendoza"),	 W("Castillo"),
	W("Vargas"),	W("Rojas"),    W("Herrera"),  W("Medina"),
};

static const struct word last_login[] = {
	W("keller"),	W("smith"),    W("garcia"),   W("novak"),	 W("silva"),
	W("rossi"),	W("tanaka"),   W("kumar"),    W("schmidt"),	 W("johnson"),
	W("brown"),	W("martin"),   W("dubois"),   W("jensen"),	 W("nielsen"),
	W("kowalski"),	W("ivanova"),  W("petrov"),   W("haddad"),	 W("cohen"),
	W("okafor"),	W("mensah"),   W("nguyen"),   W("tran"),	 W("wang"),
	W("li"),	W("zhang"),    W("kim"),      W("park"),	 W("sato"),
	W("suzuki"),	W("patel"),    W("singh"),    W("khan"),	 W("ali"),
	W("hassan"),	W("yilmaz"),   W("demir"),    W("papadopoulos"), W("horvat"),
	W("nagy"),	W("popescu"),  W("costa"),    W("santos"),	 W("pereira"),
	W("fernandez"), W("lopez"),    W("torres"),   W("ramirez"),	 W("murphy"),
	W("kelly"),	W("walsh"),    W("campbell"), W("stewart"),	 W("wilson"),
	W("taylor"),	W("anderson"), W("berg"),     W("lindgren"),	 W("virtanen"),
	W("fischer"),	W("weber"),    W("wagner"),   W("becker"),	 W("hoffmann"),
	W("jansen"),	W("visser"),   W("peeters"),  W("moreau"),	 W("laurent"),
	W("bianchi"),	W("ricci"),    W("romano"),   W("marino"),	 W("greco"),
	W("conti"),	W("baker"),    W("cooper"),   W("carter"),	 W("turner"),
	W("parker"),	W("evans"),    W("edwards"),  W("collins"),	 W("morris"),
	W("rogers"),	W("reed"),     W("cook"),     W("morgan"),	 W("bell"),
	W("bailey"),	W("rivera"),   W("ward"),     W("cox"),		 W("gray"),
	W("james"),	W("watson"),   W("brooks"),   W("price"),	 W("bennett"),
	W("wood"),	W("barnes"),   W("ross"),     W("henderson"),	 W("coleman"),
	W("jenkins"),	W("perry"),    W("powell"),   W("long"),	 W("hughes"),
	W("flores"),	W("foster"),   W("gomez"),    W("diaz"),	 W("reyes"),
	W("cruz"),	W("ortiz"),    W("morales"),  W("mendoza"),	 W("castillo"),
	W("vargas"),	W("rojas"),    W("herrera"),  W("medina"),
};

static const struct word city[] = {
	W("Berlin"),	W("Hamburg"),	W("Paris"),    W("Lyon"),      W("London"),
	W("Glasgow"),	W("Madrid"),	W("Valencia"), W("Rome"),      W("Turin"),
	W("Zürich"),	W("Vienna"),	W("Kraków"),   W("Prague"),    W("Copenhagen"),
	W("Malmö"),	W("Oslo"),	W("Helsinki"), W("Dublin"),    W("Rotterdam"),
	W("Antwerp"),	W("Porto"),	W("Athens"),   W("İzmir"),     W("Cairo"),
	W("Lagos"),	W("Accra"),	W("Nairobi"),  W("Cape Town"), W("Mumbai"),
	W("Chennai"),	W("Singapore"), W("Hanoi"),    W("Osaka"),     W("Seoul"),
	W("Sydney"),	W("Auckland"),	W("Toronto"),  W("Montréal"),  W("Chicago"),
	W("Boston"),	W("Seattle"),	W("Austin"),   W("Denver"),    W("Mexico City"),
	W("São Paulo"), W("Bogotá"),	W("Lima"),
};

static const struct word country[] = {
	W("Germany"),	     W("Germany"),	  W("France"),	      W("France"),
	W("United Kingdom"), W("United Kingdom"), W("Spain"),	      W("Spain"),
	W("Italy"),	     W("Italy"),	  W("Switzerland"),   W("Austria"),
	W("Poland"),	     W("Czechia"),	  W("Denmark"),	      W("Sweden"),
	W("Norway"),	     W("Finland"),	  W("Ireland"),	      W("Netherlands"),
	W("Belgium"),	     W("Portugal"),	  W("Greece"),	      W("Türkiye"),
	W("Egypt"),	     W("Nigeria"),	  W("Ghana"),	      W("Kenya"),
	W("South Africa"),   W("India"),	  W("India"),	      W("Singapore"),
	W("Vietnam"),	     W("Japan"),	  W("South Korea"),   W("Australia"),
	W("New Zealand"),    W("Canada"),	  W("Canada"),	      W("United States"),
	W("United States"),  W("United States"),  W("United States"), W("United States"),
	W("Mexico"),	     W("Brazil"),	  W("Colombia"),      W("Peru"),
};

static const struct word country_code[] = {
	W("DE"), W("DE"), W("FR"), W("FR"), W("GB"), W("GB"), W("ES"), W("ES"), W("IT"), W("IT"),
	W("CH"), W("AT"), W("PL"), W("CZ"), W("DK"), W("SE"), W("NO"), W("FI"), W("IE"), W("NL"),
	W("BE"), W("PT"), W("GR"), W("TR"), W("EG"), W("NG"), W("GH"), W("KE"), W("ZA"), W("IN"),
	W("IN"), W("SG"), W("VN"), W("JP"), W("KR"), W("AU"), W("NZ"), W("CA"), W("CA"), W("US"),
	W("US"), W("US"), W("US"), W("US"), W("MX"), W("BR"), W("CO"), W("PE"),
};

static const struct word street[] = {
	W("Oak Street"),    W("Mill Lane"),    W("Station Road"),  W("Park Avenue"),
	W("Church Street"), W("High Street"),  W("River Road"),	   W("Garden Street"),
	W("School Lane"),   W("Hill Road"),    W("Lake View"),	   W("Maple Drive"),
	W("King Street"),   W("Queen Street"), W("Market Square"), W("Bridge Street"),
	W("Forest Way"),    W("Harbour Road"), W("Sunset Drive"),  W("Elm Court"),
};

static const struct word company_kind[] = {
	W("Ltd"),      W("Inc."), W("GmbH"),	W("SA"),    W("Group"),	    W("& Sons"),
	W("Partners"), W("Labs"), W("Systems"), W("Foods"), W("Logistics"), W("Studio"),
};

static const struct word job[] = {
	W("Accountant"), W("Architect"),  W("Baker"),	 W("Carpenter"),  W("Chemist"),
	W("Cook"),	 W("Designer"),	  W("Driver"),	 W("Editor"),	  W("Electrician"),
	W("Engineer"),	 W("Farmer"),	  W("Gardener"), W("Journalist"), W("Lawyer"),
	W("Librarian"),	 W("Mechanic"),	  W("Nurse"),	 W("Pharmacist"), W("Pilot"),
	W("Plumber"),	 W("Programmer"), W("Surgeon"),	 W("Teacher"),	  W("Translator"),
};

static const struct word color[] = {
	W("black"),  W("white"),  W("red"),  W("green"), W("blue"), W("yellow"),
	W("orange"), W("purple"), W("pink"), W("brown"), W("grey"), W("turquoise"),
};

static const struct word currency[] = {
	W("EUR"), W("USD"), W("GBP"), W("CHF"), W("JPY"), W("INR"),
	W("BRL"), W("CAD"), W("AUD"), W("SEK"), W("PLN"), W("KRW"),
};

static const struct word domain[] = {
	W("example.com"),
	W("example.org"),
	W("example.net"),
};

static const struct word word[] = {
	W("account"), W("amber"),    W("anchor"),  W("apple"),	W("arrow"),   W("autumn"),
	W("basket"),  W("beacon"),   W("bridge"),  W("bright"), W("cabin"),   W("candle"),
	W("canyon"),  W("carbon"),   W("castle"),  W("cedar"),	W("circle"),  W("clear"),
	W("cloud"),   W("coast"),    W("copper"),  W("coral"),	W("crystal"), W("daily"),
	W("delta"),   W("desert"),   W("dream"),   W("early"),	W("east"),    W("echo"),
	W("ember"),   W("engine"),   W("evening"), W("falcon"), W("field"),   W("forest"),
	W("fresh"),   W("garden"),   W("gentle"),  W("glass"),	W("golden"),  W("granite"),
	W("green"),   W("harbor"),   W("hazel"),   W("hill"),	W("honey"),   W("island"),
	W("ivory"),   W("jasmine"),  W("journey"), W("kettle"), W("lake"),    W("lantern"),
	W("leaf"),    W("light"),    W("linen"),   W("little"), W("lunar"),   W("maple"),
	W("marble"),  W("meadow"),   W("mellow"),  W("mint"),	W("mirror"),  W("moon"),
	W("morning"), W("mountain"), W("north"),   W("ocean"),	W("olive"),   W("orange"),
	W("orchid"),  W("paper"),    W("pearl"),   W("pepper"), W("pine"),    W("planet"),
	W("polar"),   W("quartz"),   W("quick"),   W("quiet"),	W("rain"),    W("river"),
	W("robin"),   W("rocket"),   W("sage"),	   W("sand"),	W("shadow"),  W("silver"),
	W("simple"),  W("sky"),	     W("smooth"),  W("snow"),	W("solar"),   W("spring"),
	W("star"),    W("stone"),    W("storm"),   W("summer"), W("sunny"),   W("swift"),
	W("table"),   W("thunder"),  W("timber"),  W("tower"),	W("trail"),   W("valley"),
	W("velvet"),  W("violet"),   W("walnut"),  W("warm"),	W("water"),   W("west"),
	W("willow"),  W("wind"),     W("window"),  W("winter"), W("wonder"),  W("wood"),
	W("yellow"),  W("young"),    W("zephyr"),
};

static const struct word adjective[] = {
	W("Classic"), W("Compact"), W("Foldable"), W("Light"),	 W("Wooden"), W("Portable"),
	W("Soft"),    W("Slim"),    W("Sturdy"),   W("Vintage"), W("Modern"), W("Silent"),
	W("Solar"),   W("Tiny"),    W("Warm"),	   W("Woven"),
};

static const struct word product[] = {
	W("Lamp"),     W("Chair"),    W("Table"),    W("Bottle"),  W("Jacket"),	 W("Backpack"),
	W("Notebook"), W("Keyboard"), W("Kettle"),   W("Blanket"), W("Speaker"), W("Mug"),
	W("Shelf"),    W("Clock"),    W("Umbrella"), W("Basket"),  W("Wallet"),	 W("Scarf"),
	W("Camera"),   W("Helmet"),   W("Pillow"),   W("Mirror"),  W("Tripod"),	 W("Charger"),
};

const struct word_list word_lists[] = {
	{"first_name", TOPIC_FIRST_NAME, first_name, 64, 3, 6},
	{"first_login", TOPIC_FIRST_NAME, first_login, 64, 3, 6},
	{"last_name", TOPIC_LAST_NAME, last_name, 124, 2, 12},
	{"last_login", TOPIC_LAST_NAME, last_login, 124, 2, 12},
	{"city", TOPIC_PLACE, city, 48, 4, 11},
	{"country", TOPIC_PLACE, country, 48, 4, 14},
	{"country_code", TOPIC_PLACE, country_code, 48, 2, 2},
	{"street", TOPIC_NONE, street, 20, 9, 13},
	{"company_kind", TOPIC_NONE, company_kind, 12, 2, 9},
	{"job", TOPIC_NONE, job, 25, 4, 11},
	{"color", TOPIC_NONE, color, 12, 3, 9},
	{"currency", TOPIC_NONE, currency, 12, 3, 3},
	{"domain", TOPIC_NONE, domain, 3, 11, 11},
	{"word", TOPIC_NONE, word, 123, 3, 8},
	{"adjective", TOPIC_NONE, adjective, 16, 4, 8},
	{"product", TOPIC_NONE, product, 24, 3, 8},
	{0},
};
